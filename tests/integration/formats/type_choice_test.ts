/** Goal: a function gets the cells of CSV only after the user has chosen their types. Method: `once`, and a router. */
import { assertEquals, assertMatch } from "@std/assert";
import { CopyFolder } from "../../fixtures/process/copy_folder.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

function conveyor({ path }: CopyFolder, line: string, ...more: string[]) {
  return runInProcess("conveyor", [...line.split(" "), ...more], { cwd: path });
}

const file = (path: string, more = {}) => ({
  connector: { file: { path, ...more } },
});
const out = file("out.jsonl");
const orders = "name,price,paid,note\nAnn,19.9,false,\n";
const ship = {
  function:
    "export default ({ json }) => ({ json: { ...json, price: json.price + 5 } });",
};
const shipped = '{"name":"Ann","price":24.9,"paid":false,"note":null}';

Deno.test("a function gets cells only after a choice of types", async () => {
  using folder = new CopyFolder().write("in.csv", orders);
  for (const [path, code] of [["in.csv", 64], ["in.*", 78]] as const) {
    folder.pipeline({ read: file(path), ship, out });
    const refused = await conveyor(folder, "once p.yaml");
    assertMatch(refused.stderr, /needs "types".*types: auto.*types: text/);
    assertEquals(refused.code, code);
  }
  const add = file("out.jsonl", { require_empty: false });
  for (const types of ["auto", "text", { name: "text" }]) {
    await folder.pipeline({ read: file("in.csv", { types }), ship, add })
      .once();
  }
  assertEquals(folder.lines("out.jsonl"), [
    shipped,
    '{"name":"Ann","price":"19.95","paid":"false","note":null}',
    '{"name":"Ann","price":"19.95","paid":"false","note":""}',
  ]);
});

Deno.test("a router takes CSV from a webhook and from push only with types", async () => {
  await using router = await HostedRouter.start();
  const listen = `127.0.0.1:${freePort()}`;
  const apply = (more: object) =>
    router.apply(JSON.stringify({
      id: "p",
      enabled: true,
      stages: [
        { id: "hook", connector: { http: { listen, ...more } } },
        { id: "shop", source: "shop" },
        { id: "ship", ...ship },
        { id: "out", ...out },
      ],
      edges: ["hook -> ship -> out", "shop -> ship"],
    }));
  const post = (type: string, body: string, status: number) =>
    until(async () => {
      const request = {
        method: "POST",
        headers: { "content-type": type },
        body,
      };
      const answer = await fetch(`http://${listen}`, request).catch(() => {});
      await answer?.text();
      return answer?.status === status;
    });
  await apply({});
  await post("text/csv", orders, 415);
  await post("application/json", shipped.replace("24.9", "19.9"), 200);
  await apply({ types: "auto" });
  await post("text/csv", orders, 200);
  Deno.writeTextFileSync(`${router.folder}/in.csv`, orders);
  const push = ["push", "shop", "-f", "in.csv"];
  assertMatch((await router.ctl(...push)).stderr, /--types auto/);
  await router.ctl(...push, "--types", "auto");
  assertEquals(
    Deno.readTextFileSync(`${router.folder}/out.jsonl`),
    `${shipped}\n`.repeat(3),
  );
});

Deno.test("a table gets real values, unless a column is named as text", async () => {
  using folder = new CopyFolder()
    .write(
      "in.csv",
      "day;people;share\n31/01/2024;12.500;9,5\n01/02/2024;980;NA\n",
    );
  const sqlite = { path: "a.db", table: "t", create: true };
  await folder.pipeline({
    read: file("in.csv", { types: { day: "text" } }),
    store: { connector: { sqlite } },
  }).once();
  assertEquals(folder.rows("a.db", "select * from t"), [
    ["31/01/2024", 12_500, 9.5],
    ["01/02/2024", 980, null],
  ]);
});
