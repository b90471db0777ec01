/**
 * Goal: a dedupe stage of a real router keeps its keys, and loses no record when the router is killed.
 * `-- long` kills it 40 times, and moves the stage in a cluster.
 */
import { existsSync } from "node:fs";
import { assert, assertEquals } from "@std/assert";
import { CheckpointClient, SourceClient } from "@conveyor/grpc";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";

const pipeline = (
  within: string,
) => `{ id: p, enabled: true, edges: [read -> new -> write], stages: [
    { id: read, connector: { file: { path: in.jsonl, follow: true } } },
    { id: new, dedupe: { key: json.id, within: ${within} } },
    { id: write, connector: { file: { path: out.jsonl } }, batch: { max_records: 50 } }] }`;

interface Row {
  readonly id: number;
  /** The number of the row in the input. */
  readonly n: number;
}

class Files {
  readonly sent: Row[] = [];
  readonly #folder: string;

  constructor({ folder }: { readonly folder: string }) {
    this.#folder = folder;
    Deno.writeTextFileSync(`${folder}/in.jsonl`, "");
    Deno.writeTextFileSync(`${folder}/out.jsonl`, "");
  }

  send(ids: readonly number[]): void {
    const rows = ids.map((id, at) => ({ id, n: this.sent.length + at }));
    this.sent.push(...rows);
    const text = rows.map((row) => `${JSON.stringify(row)}\n`).join("");
    Deno.writeTextFileSync(`${this.#folder}/in.jsonl`, text, { append: true });
  }

  /** A kill can leave half a line. */
  get written(): Row[] {
    return Deno.readTextFileSync(`${this.#folder}/out.jsonl`).split("\n")
      .filter((line) => line.endsWith("}")).map((line) => JSON.parse(line));
  }

  arrived(id: number): Promise<void> {
    return until(() => this.written.some((row) => row.id === id), {
      progress: () => this.written.length,
    });
  }
}

Deno.test("a dedupe stage keeps its keys over a restart and an edit, until its pipeline is deleted", async () => {
  await using router = await HostedRouter.start();
  const files = new Files(router);
  const ids = () => files.written.map(({ id }) => id).join(" ");
  await router.apply(pipeline("1h"));
  files.send([1, 1, 2]);
  await files.arrived(2);
  await router.restart("SIGTERM");
  await router.apply(pipeline("2h"));
  files.send([2, 1, 3]);
  await files.arrived(3);
  assertEquals(ids(), "1 2 3");

  // Records that are read again are retries, and their duplicates are still duplicates.
  await router.ctl("disable", "p", "--drain");
  const reset = "offsets reset p/read --to earliest --yes".split(" ");
  assertEquals((await router.ctl(...reset)).code, 0);
  await router.ctl("enable", "p");
  files.send([4]);
  await files.arrived(4);
  assertEquals(ids(), "1 2 3 1 2 3 4");

  await router.ctl("delete", "p", "--force");
  const folder = `${router.folder}/data/dedupe`;
  await until(() => [...Deno.readDirSync(folder)].length === 0);
});

Deno.test("a dedupe stage behind a buffer drops the duplicates of a producer with its own keys", async () => {
  await using router = await HostedRouter.start();
  const files = new Files(router);
  await router.apply(
    `{ id: p, enabled: true, buffer: { disk: { keep: 1h, partitions: 1 } }, edges: [in -> new -> write], stages: [
      { id: in, source: shop },
      { id: new, dedupe: { key: json.id, within: 1h } },
      { id: write, connector: { file: { path: out.jsonl } } }] }`,
  );
  let n = 0;
  const send = async (...ids: number[]) => {
    await using shop = await SourceClient.connect(router.url, "shop");
    await shop.push(ids.map((id) => ({
      id: { idempotencyKey: `order-${id}` },
      json: { id, n: n++ },
    })));
    await files.arrived(ids.at(-1)!);
    return files.written.map((row) => row.n).join(" ");
  };
  assertEquals(await send(1, 1, 2), "0 2");
  await router.restart("SIGTERM");
  assertEquals(await send(2, 1, 3), "0 2 5");

  // A rewind sends the first records again, and only those.
  await router.ctl("disable", "p", "--drain");
  const reset = "offsets reset p/in --to earliest --yes".split(" ");
  assertEquals((await router.ctl(...reset)).code, 0);
  await router.ctl("enable", "p");
  assertEquals(await send(1, 4), "0 2 5 0 2 5 7");
});

Deno.test("a reset of a buffer sends again what has passed a blocked record", async () => {
  await using router = await HostedRouter.start();
  const files = new Files(router);
  const pipeline = (
    badId: number,
  ) => `{ id: p, enabled: true, buffer: { disk: { keep: 1h, partitions: 1 } },
      edges: [in -> new -> write, check -> other,
        { from_stage: in, to_stage: check, condition: { expression: record.json.id == 2 } }],
      stages: [
      { id: in, source: shop },
      { id: new, dedupe: { key: json.id, within: 1h } },
      { id: write, connector: { file: { path: out.jsonl } } },
      { id: check, on_error: block, function: "export default ({ json }) => { if (json.id === ${badId}) throw new Error('bad'); return { json }; }" },
      { id: other, connector: { file: { path: other.jsonl } } }] }`;
  await router.apply(pipeline(2));
  let n = 0;
  const send = async (...ids: number[]) => {
    await using shop = await SourceClient.connect(router.url, "shop");
    await shop.push(ids.map((id) => ({
      id: { idempotencyKey: `order-${id}` },
      json: { id, n: n++ },
    })));
    await files.arrived(ids.at(-1)!);
    return files.written.map((row) => row.n).join(" ");
  };
  assertEquals(await send(1, 2, 3, 3, 4), "0 1 2 4");
  await router.ctl("disable", "p");
  await router.restart("SIGTERM");

  Deno.writeTextFileSync(`${router.folder}/out.jsonl`, "");
  const reset = "offsets reset p/in --to earliest --yes".split(" ");
  assertEquals((await router.ctl(...reset)).code, 0);
  await router.apply(pipeline(0));
  await router.ctl("enable", "p");
  assertEquals(await send(4, 5), "0 1 2 4 6");
});

Deno.test("after a reset of a buffered producer, a dedupe stage passes a key once, also over a restart", async () => {
  await using router = await HostedRouter.start();
  const files = new Files(router);
  await router.apply(
    `{ id: p, enabled: true, buffer: { disk: { partitions: 1 } }, edges: [in -> new -> write], stages: [
      { id: in, source: shop },
      { id: new, dedupe: { key: json.id, within: 1h } },
      { id: write, connector: { file: { path: out.jsonl } } }] }`,
  );
  let n = 0;
  const send = async (first: number, ...ids: number[]) => {
    await using shop = await SourceClient.connect(router.url, "shop", {
      replays: true,
    });
    await shop.push(ids.map((id, at) => ({
      id: { sequenceNumber: BigInt(first + at), idempotencyKey: `order-${id}` },
      json: { id, n: n++ },
    })));
    await files.arrived(ids.at(-1)!);
    return files.written.map((row) => row.n).join(" ");
  };
  assertEquals(await send(1, 1, 2), "0 1");
  await using checkpoints = await CheckpointClient.connect(router.url);
  await until(async () =>
    (await checkpoints.resumePositions("shop")).get(0) === 3n
  );
  await checkpoints.resetOffset("shop", 0n);
  assertEquals(await send(1, 1, 2, 1, 3), "0 1 2 3 5");
  await router.restart("SIGTERM");
  assertEquals(await send(5, 1, 3, 4), "0 1 2 3 5 8");
});

Deno.test("a dedupe stage loses no key when its router is killed at random points", async () => {
  const random = seededRandom(1);
  await using router = await HostedRouter.start();
  const files = new Files(router);
  await router.apply(pipeline("1h"));
  for (let round = 1; round <= (Deno.args.includes("long") ? 40 : 3); round++) {
    // Most keys are new in this round, and the others are from earlier rounds.
    const key = (part: number) => Math.floor((part - random()) * 2_000);
    const ids = Array.from(
      { length: 4_000 },
      () => key(random() < 0.8 ? round : Math.ceil(random() * round)),
    );
    const known = new Set(files.sent.map(({ id }) => id));
    const fresh = ids.filter((id) => !known.has(id));
    files.send(ids);
    await files.arrived(fresh[Math.floor(random() * fresh.length)]!);
    await router.restart("SIGKILL");
  }
  files.send([-1]);
  await files.arrived(-1);
  // A kill repeats records, but only the first record of each key may ever arrive.
  const firsts = new Map(files.sent.toReversed().map(({ id, n }) => [id, n]));
  const arrived = new Set(files.written.map(({ n }) => n));
  assertEquals(arrived, new Set(firsts.values()));
  assert(arrived.size < files.sent.length * 0.7);
  const { stdout } = await router.ctl("letters", "list", "-o", "json");
  assertEquals(JSON.parse(stdout), []);
});

if (Deno.args.includes("long")) {
  Deno.test("a dedupe stage takes its keys along when it moves to another router", async () => {
    await using cluster = await RouterCluster.start(3, { deno: onLoopback });
    const files = new Files(cluster), { folder } = cluster;
    await cluster.apply(
      pipeline("1h").replaceAll("path: ", `path: ${folder}/`),
    );
    files.send([1, 1, 2]);
    await files.arrived(2);
    const hasKeys = ({ id }: { id: number }) =>
      existsSync(`${folder}/${id}/dedupe`);
    await until(() => cluster.nodes.some(hasKeys));
    await cluster.nodes.find(hasKeys)!.stop();
    files.send([1, 3, 1, 3, 4]);
    await files.arrived(4);
    // The next router may also read the first rows again.
    const rows = new Map(files.written.map(({ n, id }) => [n, id]));
    assertEquals([...rows.values()], [1, 2, 3, 4]);
  });
}
