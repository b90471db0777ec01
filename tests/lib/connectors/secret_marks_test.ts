/** The code reads only the marks. So this test asks for one wherever a name suggests it. */
import { assertEquals } from "@std/assert";
import { builtins } from "../../../lib/connectors/connectors.ts";
import type { OptionType } from "../../../lib/connectors/shared/contract/option.ts";
import { withoutSecrets } from "../../../lib/pipelines/plan/hidden_secrets.ts";

const secretName =
  /(password|passphrase|secrets?|token|credentials|\.headers|\.parameters|\.settings|_extensions|(tls\.|_)key)$/;
const addressName = /(url|uri|endpoint|servers|nodes|brokers|monitoring)$/;

function unmarkedIn(type: OptionType, path: string): string[] {
  if ("item" in type) return unmarkedIn(type.item, path);
  if (type.kind === "group") {
    return Object.entries(type.fields).flatMap(([name, field]) =>
      field.secret ? [] : unmarkedIn(field.type, `${path}.${name}`)
    );
  }
  const lacksMark = secretName.test(path) ||
    addressName.test(path) && type.address === undefined;
  return ["text", "scalar"].includes(type.kind) && lacksMark ? [path] : [];
}

Deno.test("each option that is named like a secret or an address has its mark", () => {
  const unmarked = builtins.flatMap(({ name, source, sink, lookup }) =>
    [source, sink, lookup].flatMap((spec) =>
      spec ? unmarkedIn(spec.options.type, name) : []
    )
  );
  assertEquals(unmarked, []);
});

Deno.test("a viewer gets no query of a download whose server is a reference", () => {
  const shown = (path: string): string => {
    const connector = { name: "file", options: JSON.stringify({ path }) };
    const { stages } = withoutSecrets({ stages: [{ connector }] } as never);
    return JSON.parse(stages[0]!.connector!.options).path;
  };
  assertEquals(shown("${env:BASE}/a.csv?s3cret"), "${env:BASE}/a.csv?***");
  assertEquals(shown("${env:DIR}/ada@home.csv"), "${env:DIR}/ada@home.csv");
});
