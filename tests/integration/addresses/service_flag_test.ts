/** `--service NAME=URL`: one file with registered services runs under `test`, `run` and `once`. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  serveLookup,
  serveSink,
  serveSource,
  serveTransform,
} from "@conveyor/grpc/connector";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

const loopback = { address: "127.0.0.1:0" };
const file = { connector: { file: { path: "in.jsonl" } } };

function shop(stages: Record<string, object> = {}, more = {}): OnceFolder {
  return new OnceFolder()
    .pipeline({
      in: file,
      city: { lookup_service: "cities", lookup: { key_fields: ["json.id"] } },
      price: { transform: "pricing" },
      out: { sink: "store" },
      ...stages,
    }, more)
    .write("in.jsonl", '{"id":1}\n{"id":2}\n');
}

function ctl({ path: cwd }: OnceFolder, line: string) {
  return runInProcess("conveyor", line.split(" "), { cwd });
}

async function startServices() {
  const stack = new AsyncDisposableStack();
  const state = {
    stored: [] as unknown[],
    tokens: new Set<string | undefined>(),
    refusedId: 0,
  };
  const cities = stack.use(
    await serveLookup(({ json }) => ({ name: `c${json.id}` }), loopback),
  );
  const pricing = stack.use(
    await serveTransform((record, { headers }) => {
      state.tokens.add(headers.authorization);
      const { id } = record.json;
      if (id === state.refusedId) {
        throw Object.assign(new Error("no price"), { permanent: true });
      }
      return { ...record, json: { id, city: record.metadata.name } };
    }, loopback),
  );
  const store = stack.use(
    await serveSink(({ json }) => void state.stored.push(json), loopback),
  );
  const flags = Object.entries({ cities, pricing, store })
    .map(([name, { address }]) => `--service ${name}=http://${address}`)
    .join(" ");
  return Object.assign(stack, { state, flags });
}

const priced = [{ id: 1, city: "c1" }, { id: 2, city: "c2" }];

Deno.test("test, run and once take the same flags, and only once calls the sink", async () => {
  await using services = await startServices();
  const { flags, state } = services;
  const sinks = { out: priced.map((json) => ({ json })) };
  const cases = [{ name: "a", input: "in.jsonl", sinks }];
  using folder = shop().write("p.test.yaml", JSON.stringify({ cases }));
  assertStringIncludes(
    (await ctl(folder, "test")).stdout,
    "or add --service pricing=http://HOST:PORT",
  );
  const tested = await ctl(folder, `test ${flags}`);
  assertEquals(tested.code, 0, tested.stdout + tested.stderr);
  const run = await ctl(folder, `run p.yaml -i in.jsonl ${flags}`);
  assertEquals(run.code, 0, run.stderr);
  assertEquals(run.stdout.match(/{.*}/g)!.map((it) => JSON.parse(it)), priced);
  assertEquals(state.stored, []);
  assertStringIncludes(
    (await ctl(folder, "once p.yaml")).stderr,
    "--service store=http://HOST:PORT",
  );
  await folder.once(flags);
  assertEquals(state.stored, priced);
});

Deno.test("run prints no record that has skipped a stage, and names each stage that it lacks", async () => {
  const sqlite = { path: "a.db", query: "select a from t where id = $1" };
  using folder = shop({
    city: { connector: { sqlite }, lookup: { key_fields: ["json.id"] } },
  });
  const { code, stdout, stderr } = await ctl(folder, "run p.yaml -i in.jsonl");
  assertEquals([code, stdout], [78, ""], stderr);
  assertStringIncludes(stderr, 'stage "city" needs a database');
  assertStringIncludes(
    stderr,
    'stage "price" needs a service. Add --service pricing=http://HOST:PORT',
  );
});

Deno.test("run needs no service on a branch that no record takes", async () => {
  const condition = { record_type: "rare" };
  using folder = shop(
    {},
    {
      edges: [
        "in -> out",
        { from_stage: "in", to_stage: "city", condition },
        "city -> price -> out",
      ],
    },
  );
  const { code, stdout, stderr } = await ctl(folder, "run p.yaml -i in.jsonl");
  assertEquals(code, 0, stderr);
  assertEquals(stdout.match(/{.*}/g), ['{"id":1}', '{"id":2}']);
});

Deno.test("the id of a stage replaces its address, and its token stays behind", async () => {
  await using services = await startServices();
  await using source = await serveSource(async function* ({ positions }) {
    if (positions.size > 0) return;
    for (const { id } of priced) {
      yield {
        id: { sourceId: "orders", sequenceNumber: BigInt(id) },
        payload: new TextEncoder().encode(JSON.stringify({ id })),
      };
    }
  }, loopback);
  using folder = shop({
    in: { source: "orders" },
    price: { transform: { url: "http://127.0.0.1:1", token: "${file:token}" } },
    out: {
      sink: "store",
      service_selector: { group_id: "g", load_balance: "partition" },
    },
  }).write("token", "production-secret");
  const flags = services.flags.replace("pricing=", "price=");
  await folder.once(`${flags} --service orders=http://${source.address}`);
  assertEquals(services.state.stored, priced);
  assertEquals([...services.state.tokens], [undefined]);
});

for (const place of ["", " --data-dir state"]) {
  Deno.test(`the advised replay of once${place} calls the same services`, async () => {
    await using services = await startServices();
    using folder = shop();
    services.state.refusedId = 2;
    const ended = await ctl(folder, `once p.yaml ${services.flags}${place}`);
    services.state.refusedId = 0;
    const [, line] = /^To replay them.*?: conveyor (.*)/m.exec(ended.stderr)!;
    const { code, stderr } = await ctl(folder, line!);
    assertEquals(code, 0, stderr);
    assertEquals(services.state.stored, priced);
  });
}

Deno.test("a bad --service is refused with its rule and its value", async () => {
  const url = "http://127.0.0.1:1";
  const cases = [{ name: "a", input: "in.jsonl" }];
  using folder = shop().write("p.test.yaml", JSON.stringify({ cases }));
  for (const command of ["test", "run p.yaml -i in.jsonl", "once p.yaml"]) {
    for (
      const [value, rule] of Object.entries({
        pricing: 'must be NAME=URL, found "pricing"',
        "pricing=127.0.0.1:1": 'must be "http://host:port"',
        [`prices=${url}`]: '"pricing", "price", "store", "out", found "prices"',
        [`store=${url} --service store=${url}`]: '"store" more than once',
      })
    ) {
      const { code, stderr } = await ctl(
        folder,
        `${command} --service ${value}`,
      );
      assertEquals(code, 64, stderr);
      assertStringIncludes(stderr, rule);
    }
  }
});
