import { assertEquals } from "@std/assert";
import {
  generated,
  logged,
  planFrom,
  postgres,
} from "../../../../fixtures/flow/plans.ts";

const http = (method: string) =>
  `connector: { http: { url: "http://127.0.0.1:1", method: ${method} } }`;
const calling = (init: string) =>
  `function: { hosts: [a], code: "export default (r) => fetch('https://a', ${init})" }`;
const put = http("PUT"),
  file = 'connector: { file: { path: "a.csv", types: text } }';

Deno.test("a plan names replaces_by for a PUT or PATCH whose records have no key", () => {
  for (
    const [stages, isNamed] of [
      [{ in: generated, out: put }, true],
      [{ in: file, out: http("PATCH") }, true],
      [{ in: postgres('query: "select 1"'), out: put }, true],
      [{ in: file, fn: 'function: "export default (r) => r"', out: put }, true],
      [{ in: file, out: calling("{ method: 'PUT' }"), end: logged }, true],
      [{ in: file, out: calling("{}"), end: logged }, false],
      [{ in: file, out: http("POST") }, false],
      [{ in: file, out: `${put}, replaces_by: json.id` }, false],
      [{ in: file, out: `${put}, replaces_by: nothing` }, false],
      [{ in: "connector: { generate: { key: a } }", out: put }, false],
      [{ in: postgres('query: "select 1", key: [id]'), out: put }, false],
      [{ in: postgres("tables: [a]"), out: put }, false],
      [{ in: file, fn: "transform: keys", out: put }, false],
      [{
        in: file,
        fn: 'function: "export default (r) => ({ ...r, key: r.text })"',
        out: put,
      }, false],
    ] as const
  ) {
    const { faults, warnings } = planFrom(stages);
    assertEquals(faults, []);
    const named = warnings.filter((text) => /"out".*"replaces_by"/.test(text));
    assertEquals(named.length, Number(isNamed), JSON.stringify(stages));
  }
});
