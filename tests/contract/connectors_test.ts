import { assertEquals } from "@std/assert";
import { builtins } from "../../lib/connectors/connectors.ts";
import {
  type Connector,
  rolesOf,
} from "../../lib/connectors/shared/contract/definition.ts";
import { subjectsIn } from "./acceptance/accept.ts";

Deno.test("every connector has a subject for each of its roles in tests/contract/connectors", async () => {
  const feeding = builtins
    .filter(({ source }) => source?.options.type.fields["existing_rows"])
    .map(({ name }) => name);
  for (const connector of builtins) {
    const { name } = connector;
    const [subject] = await subjectsIn(
      new URL(`./connectors/${name}_test.ts`, import.meta.url),
    );
    assertEquals(
      (["source", "sink", "lookup", "mirror"] as const)
        .filter((role) => subject?.[role]),
      partsOf(connector),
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

/** A sink with one driver for both purposes is only a mirror. */
function partsOf(connector: Connector): string[] {
  const { load, loadMirror } = connector.sink ?? {};
  return [
    ...rolesOf(connector).filter((role) =>
      role !== "sink" || load !== loadMirror
    ),
    ...loadMirror ? ["mirror"] : [],
  ];
}
