/**
 * Goal: no dead letter is lost with a disk, and a deleted one stays deleted and leaves all files. Method: three
 * routers as processes, a sidecar, and an operator who replays and discards while the volumes go.
 */
import { assert, assertEquals } from "@std/assert";
import {
  Code,
  ConveyorError,
  DeadLetterClient,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { filesWith } from "../../fixtures/flow/letters.ts";
import {
  LetterLoad,
  lettersAt,
  textOf,
  unroutedPipeline,
} from "../../fixtures/routers/letter_load.ts";
import { Pods } from "../../fixtures/routers/pods.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";

const unchecked = { sanitizeOps: false, sanitizeResources: false };

/** Replays a third of the dead letters, and discards another third. */
class Operator implements AsyncDisposable {
  /** The texts that the sink takes now, and those that a discard may have deleted. */
  readonly repaired = new Set<string>();
  readonly givenUp = new Set<string>();
  /** The ids whose discard was confirmed. */
  readonly discarded = new Set<string>();
  readonly returned: string[] = [];
  readonly #running: Promise<unknown>;
  #isStopped = false;

  constructor(urls: readonly string[]) {
    this.#running = Promise.all(urls.map((url) =>
      until(async () => {
        // The router can be down.
        await this.#work(url).catch(() => {});
        return this.#isStopped;
      }, { pollMs: 500, progress: () => performance.now() })
    ));
  }

  async #work(url: string): Promise<void> {
    await using client = await DeadLetterClient.connect(url, {
      retry: { maxAttempts: 1 },
    });
    const before = new Set(this.discarded);
    const letters = await Array.fromAsync(client.list());
    this.returned.push(
      ...letters.map((each) => each.deadLetterId).filter((id) =>
        before.has(id)
      ),
    );
    const chosen = (rest: number, texts: Set<string>) =>
      letters.filter((each) => Number(textOf(each).split(" ")[1]) % 3 === rest)
        .slice(0, 200)
        .map((each) => (texts.add(textOf(each)), each.deadLetterId));
    const bad = chosen(0, this.givenUp), good = chosen(1, this.repaired);
    if (
      bad.length > 0 &&
      await client.discard({ deadLetterIds: bad }) === BigInt(bad.length)
    ) {
      for (const id of bad) this.discarded.add(id);
    }
    if (good.length > 0) {
      await Array.fromAsync(client.replay({ deadLetterIds: good }));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }
}

Deno.test(
  "each of three routers loses its disk while dead letters are made, replayed and discarded",
  unchecked,
  async () => {
    await using pods = new Pods(3);
    await pods.start(1, 2, 3);
    const urls = pods.all.map(({ url }) => url), stored = new Set<string>();
    await using operator = new Operator(urls);
    await using sink = await serveSink(({ text }) => {
      if (!operator.repaired.has(text)) {
        throw new ConveyorError(Code.InvalidArgument, "not yet");
      }
      stored.add(text);
    }, { address: "127.0.0.1:0", signals: false });
    const url = `http://${sink.address}`;
    for (
      const [id, store] of Object.entries({ direct: { url }, pod: "store" })
    ) {
      const stages = [{ id: "in", source: id }, { id: "out", sink: store }];
      await pods.apply(
        1,
        JSON.stringify({ id, enabled: true, stages, edges: ["in -> out"] }),
      );
    }
    await using sidecar = new Sidecar({
      sidecarId: "pod-1",
      routers: urls,
      grpcAddr: "127.0.0.1:0",
      services: [{ name: "store", type: "sink", url }],
    });
    const { grpc } = await sidecar.start();
    await using stack = new AsyncDisposableStack();
    const loads = [
      new LetterLoad(
        "pod",
        await SourceClient.connectToSidecar(`http://${grpc}`, "pod"),
        0,
      ),
    ];
    for (const { id, url } of pods.all) {
      loads.push(
        new LetterLoad(
          `at${id}`,
          await SourceClient.connect([url], "direct"),
          id,
        ),
      );
    }
    for (const load of loads) stack.use(load);

    for (const { id } of pods.all) {
      for (const load of loads) await load.goesOn();
      const { size } = operator.discarded;
      await until(() => operator.discarded.size > size);
      await pods.loseVolume(id);
      await pods.start(id);
      await until(() =>
        pods.all.some(({ process }) =>
          process.lines.some((line) =>
            line.includes(`Dead letters adopted node=${id}`)
          )
        )
      );
      await until(async () =>
        (await pods.nodes(id)).every(({ role, healthy }) =>
          healthy && !/learner/i.test(role)
        )
      );
    }
    for (const load of loads) await load.goesOn();
    await stack.disposeAsync();
    await operator[Symbol.asyncDispose]();

    const letters = await lettersAt(urls),
      ids = letters.map((each) => each.deadLetterId);
    const known = new Set([
      ...letters.map(textOf),
      ...stored,
      ...operator.givenUp,
    ]);
    assertEquals(
      loads.flatMap(({ acked }) => acked).filter((text) => !known.has(text)),
      [],
      "lost",
    );
    assertEquals(ids.length, new Set(ids).size, "listed twice");
    assertEquals(
      [
        ...operator.returned,
        ...ids.filter((id) => operator.discarded.has(id)),
      ],
      [],
      "returned",
    );
    assert(stored.size > 0);
    assertEquals(await pods.ctl(1, "gaps", "-o", "json"), "[]\n");
  },
);

Deno.test(
  "a discarded dead letter leaves all files of the running routers, also of one that was down",
  unchecked,
  async () => {
    await using pods = new Pods(3);
    await pods.start(1, 2, 3);
    await pods.apply(1, unroutedPipeline());
    const { url } = pods.pod(1), marker = "erase-me@example.com";
    {
      await using source = await SourceClient.connect(url, "orders");
      await source.push([{ json: marker }, { json: "another customer" }]);
    }
    const withMarker = () =>
      pods.all.filter(({ dataDir }) => filesWith(dataDir, marker).length > 0);
    const [owner, holder, ...others] = withMarker();
    assertEquals([owner!.id, others], [1, []]);
    await holder!.kill();
    const [{ deadLetterId }] = await lettersAt([url]);
    await using letters = await DeadLetterClient.connect(url);
    assertEquals(await letters.discard({ deadLetterIds: [deadLetterId] }), 1n);
    await pods.start(holder!.id);
    await until(() => withMarker().length === 0);
    assertEquals(
      (await lettersAt(pods.all.map(({ url }) => url))).map(textOf),
      ['"another customer"'],
    );
  },
);

Deno.test("with max_age, the dead letters that were stored without it expire", async () => {
  await using cluster = await RouterCluster.start(1);
  await cluster.apply(unroutedPipeline());
  await using source = await SourceClient.connect(cluster.urls, "orders");
  await source.push([{ json: 1 }]);
  const expires = async () =>
    /expire/.test(Object.values(await cluster.ctl("letters")).join());
  assertEquals(await expires(), false);
  await cluster.apply(unroutedPipeline({ dead_letter: { max_age: "30s" } }));
  assertEquals(await expires(), true);
});
