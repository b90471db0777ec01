/** Goal: a condition that fails on a value makes a dead letter, and its replay gives each sink the record once. */
import { assertEquals, assertMatch } from "@std/assert";
import { DeadLetterClient, Sidecar, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { RouterSetup } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

const large = "record.json.amount > 1000";
const mended = "double(record.json.amount) > 1000";

function payments(id: string, expression?: string) {
  const to = (sink: string) => `${id}-${sink}`;
  return {
    id,
    enabled: true,
    stages: [
      { id: "in", source: "payments" },
      ...["all", "large"].map((sink) => ({ id: sink, sink: to(sink) })),
    ],
    edges: ["in -> all", {
      from_stage: "in",
      to_stage: "large",
      ...expression && { condition: { expression } },
    }],
  };
}

for (const place of ["router", "sidecar"]) {
  Deno.test(`a condition fails in a ${place}, and no other edge or pipeline misses the record or gets it twice`, async () => {
    await using setup = await RouterSetup.start();
    const got: Record<string, unknown[]> = {};
    const services = [];
    for (const name of ["a-all", "a-large", "b-all", "b-large"]) {
      got[name] = [];
      const register = place === "router"
        ? { router: setup.url, service: { serviceId: name, name } }
        : undefined;
      const { address } = setup.own(
        await serveSink(({ payload }) => {
          got[name]!.push(JSON.parse(new TextDecoder().decode(payload)).amount);
        }, { address: "127.0.0.1:0", signals: false, register }),
      );
      services.push({ name, type: "sink", url: `http://${address}` });
    }
    const admin = await setup.admin();
    await admin.apply(payments("a", large));
    await admin.apply(payments("b"));
    const toSidecar = async () => {
      const sidecar = setup.own(
        new Sidecar({
          sidecarId: "pod",
          routers: setup.url,
          grpcAddr: "127.0.0.1:0",
          services,
        }),
      );
      const url = `http://${(await sidecar.start()).grpc}`;
      return setup.own(await SourceClient.connectToSidecar(url, "payments"));
    };
    const source = place === "router"
      ? await setup.source("payments")
      : await toSidecar();
    const amounts = [9, "25000.00", null, "5", 2000];
    await source.push(amounts.map((amount) => ({ json: { amount } })));
    const sinks = (atLarge: unknown[]) => ({
      "a-all": amounts,
      "a-large": atLarge,
      "b-all": amounts,
      "b-large": amounts,
    });
    assertEquals(got, sinks([2000]));

    await using letters = await DeadLetterClient.connect(setup.url);
    const replay = async () => {
      await Array.fromAsync(letters.replay({ pipelineId: "a" }));
      return await Array.fromAsync(letters.list());
    };
    const kept = await replay();
    assertEquals([got, kept.length], [sinks([2000]), 2]);
    assertMatch(kept[0]!.errorMessage, /amount is text.*double\(record/);

    await admin.apply(payments("a", mended));
    await until(async () => (await replay()).length === 0);
    assertEquals(got, sinks([2000, "25000.00"]));
  });
}

const low = "int(record.json.stock) < 10";

function stockFolder(): OnceFolder {
  const fileAt = (path: string) => ({ connector: { file: { path } } });
  return new OnceFolder()
    .write("in.csv", "name,stock\nchair,3\nlamp,\ntable,40\n")
    .pipeline({
      read: {
        connector: { file: { path: "in.csv", types: { name: "text" } } },
      },
      all: fileAt("all.csv"),
      out: fileAt("out.csv"),
    }, {
      edges: ["read -> all", {
        from_stage: "read",
        to_stage: "out",
        condition: { expression: low },
      }],
    });
}

Deno.test("once makes a dead letter of an empty cell, and the advised test takes the replay from its file", async () => {
  using folder = stockFolder();
  const first = await folder.run("once p.yaml");
  assertEquals(first.code, 1);
  assertEquals(folder.lines("out.csv"), ["name,stock", "chair,3"]);
  const [, test] = /is empty.*as in (.*) && …/.exec(first.stderr)!;
  folder.edit("p.yaml", low, `${test} && ${low}`);
  await folder.follow(first, "replay them");
  assertEquals(folder.lines("out.csv"), ["name,stock", "chair,3"]);
  assertEquals(folder.lines("all.csv"), folder.lines("in.csv"));
});

Deno.test("run and test show the dead letter of a condition", async () => {
  using folder = stockFolder();
  const conveyor = (line: string) =>
    runInProcess("conveyor", line.split(" "), { cwd: folder.path });
  const run = await conveyor("run p.yaml --input in.csv");
  assertMatch(run.stderr, /^Line \d failed at "read": .*stock is empty/m);
  assertEquals(run.code, 1);

  const cases = (more: string) =>
    folder.write(
      "p.test.yaml",
      `cases: [{ name: empty, input: [{ json: { stock: "" } }], sinks: { all: [{ json.stock: "" }] }${more} }]`,
    );
  cases("");
  const test = await conveyor("test");
  assertMatch(test.stdout, /dead letters[^]*stock is empty/);
  assertEquals(test.code, 1);
  cases(", dead_letters: [{ stage: read }]");
  assertEquals((await conveyor("test")).code, 0);
});

Deno.test("once names the sink that has the record, and replays it from its data directory to the other", async () => {
  const lines = ["2026-07-31T08:00:00Z", "2026-07-31 08:00:00 UTC"]
    .map((time) => JSON.stringify({ time }));
  using folder = new OnceFolder().write("in.jsonl", `${lines.join("\n")}\n`);
  const file = (path: string) => ({ connector: { file: { path } } });
  const stages = {
    read: file("in.jsonl"),
    archive: file("archive.jsonl"),
    alerts: file("alerts.jsonl"),
  };
  const write = (text: string) => {
    const expression = `timestamp(${text}) > timestamp('2026-06-01T00:00:00Z')`;
    return folder.pipeline(stages, {
      edges: ["read -> archive", {
        from_stage: "read",
        to_stage: "alerts",
        condition: { expression },
      }],
    });
  };
  const time = "record.json.time";
  const first = await write(time).run("once p.yaml --data-dir d");
  assertMatch(first.stderr, /^1 dead letter/m);
  assertMatch(first.stderr, /the record went to "archive"/);
  assertEquals(folder.lines("alerts.jsonl"), [lines[0]]);
  await write(`${time}.substring(0, 19)`).follow(first, "replay them");
  assertEquals(folder.lines("alerts.jsonl"), lines);
  assertEquals(folder.lines("archive.jsonl"), lines);
});
