import { assertEquals } from "@std/assert";
import { builtins } from "../../lib/connector/builtin/connectors.ts";
import { rolesOf } from "../../lib/connector/definition.ts";
import { subjectsIn } from "./acceptance/accept.ts";

Deno.test("every connector has a subject for each of its roles in tests/contract/connectors", async () => {
  const feeding = builtins
    .filter(({ source }) => source?.options.type.fields["existing_rows"])
    .map(({ name }) => name);
  for (const connector of builtins) {
    const { name, sink } = connector;
    const [subject] = await subjectsIn(
      new URL(`./connectors/${name}_test.ts`, import.meta.url),
    );
    assertEquals(
      (["source", "sink", "lookup", "mirror"] as const)
        .filter((role) => subject?.[role]),
      [...rolesOf(connector), ...sink?.loadMirror ? ["mirror"] : []],
      `the roles in the subject of "${name}"`,
    );
    if (!subject?.mirror) continue;
    assertEquals(
      subject.mirror.from.map(({ connector }) => connector).sort(),
      feeding.toSorted(),
      `the sources of the mirror in the subject of "${name}"`,
    );
  }
});
