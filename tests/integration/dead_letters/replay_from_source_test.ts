/**
 * Goal: no replay transforms a record twice, and one from the source uses the mended transform. Method: a
 * router in this process with services of the kit. The transform multiplies numbers.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  Code,
  ConveyorError,
  DeadLetterClient,
  type PipelineInit,
  ReplayStatus,
  Sidecar,
  SourceClient,
  StageType,
  UnroutedPolicy,
} from "@conveyor/grpc";
import {
  serveLookup,
  serveSink,
  serveTransform,
} from "@conveyor/grpc/connector";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { PickyPods } from "../../fixtures/sidecars/picky_pods.ts";

const { Settled, Failed, Refused } = ReplayStatus;

/** Pushes the number 5. The transform makes one record for each factor, and the sink refuses all. */
async function begin(
  factors: number[],
  pipeline: PipelineInit = line("times", "store"),
) {
  const setup = await RouterSetup.start();
  const state = { factors, refuses: true };
  const stored: number[] = [];
  await setup.transform("times", (record) =>
    state.factors.map((factor) => ({
      ...record,
      payload: new TextEncoder().encode(`${numberOf(record) * factor}`),
    })));
  setup.own(
    await serveLookup(() => ({ city: "Bern" }), registered(setup.url, "find")),
  );
  await setup.sink("store", (record) => {
    if (state.refuses) throw new ConveyorError(Code.InvalidArgument, "no");
    stored.push(numberOf(record));
  });
  const admin = await setup.admin();
  await admin.createPipeline(pipeline);
  await (await setup.source()).push(numbers(1, 5));
  const letters = setup.own(await DeadLetterClient.connect(setup.url));
  const results = (fromSource: boolean) =>
    Array.fromAsync(letters.replay({ pipelineId: "line" }, { fromSource }));
  return {
    state,
    stored,
    admin,
    letters,
    results,
    replay: async (fromSource: boolean) =>
      (await results(fromSource)).map(({ status }) => status),
    kept: async () =>
      (await Array.fromAsync(letters.list())).map(({ record }) =>
        numberOf(record!)
      ),
    /** Stores the dead letter again, without the source's record. */
    makeOld: async () => {
      const [letter] = await Array.fromAsync(letters.list());
      await letters.discard({ pipelineId: "line" }, { yes: true });
      await letters.keep([{
        ...letter,
        deadLetterId: "",
        sourceRecord: undefined,
      }]);
    },
    [Symbol.asyncDispose]: () => setup[Symbol.asyncDispose](),
  };
}

Deno.test("a replay from the source runs the mended transform once, also after failed replays", async () => {
  await using run = await begin([100]);
  assertEquals(
    [await run.replay(false), await run.replay(true)],
    [[Failed], [Failed]],
  );
  assertEquals(await run.kept(), [500]);
  Object.assign(run.state, { factors: [10], refuses: false });
  assertEquals(await run.replay(true), [Settled]);
  assertEquals([run.stored, await run.kept()], [[50], []]);
});

Deno.test("a replay from the source sends a record once that became several dead letters", async () => {
  await using run = await begin([1, 2, 3]);
  assertEquals(await run.replay(true), [Failed, Failed, Failed]);
  assertEquals(await run.kept(), [5, 10, 15]);
  run.state.refuses = false;
  assertEquals(await run.replay(true), [Settled, Settled, Settled]);
  assertEquals([run.stored, await run.kept()], [[5, 10, 15], []]);
});

Deno.test("a transformed dead letter without the source's record is replayed only at its stage", async () => {
  await using run = await begin([100]);
  await run.makeOld();
  run.state.refuses = false;
  const [result] = await run.results(true);
  assertEquals(result!.status, Refused);
  assertStringIncludes(result!.errorMessage, "without --from-source");
  assertEquals([await run.replay(false), run.stored], [[Settled], [500]]);
});

Deno.test("a dead letter behind a lookup starts at the source without the source's record", async () => {
  const pipeline = line("find", "store");
  pipeline.stages[1]!.stageType = StageType.Lookup;
  await using run = await begin([], pipeline);
  await run.makeOld();
  run.state.refuses = false;
  assertEquals([await run.replay(true), run.stored], [[Settled], [5]]);
});

Deno.test("a replay from the source starts at the record's own source stage", async () => {
  const { stages, edges, ...rest } = line("times", "store");
  await using run = await begin([100], {
    ...rest,
    stages: [{ id: "other", source: "other" }, ...stages],
    edges: [{ fromStage: "other", toStage: "store" }, ...edges],
  });
  run.state.refuses = false;
  assertEquals([await run.replay(true), run.stored], [[Settled], [500]]);
});

Deno.test("a replay routes an output that no edge took, and does not transform it again", async () => {
  const mended = line("times", "store");
  const [first, last] = mended.edges;
  await using run = await begin([100], {
    ...mended,
    unrouted: UnroutedPolicy.DeadLetter,
    edges: [first!, { ...last, condition: { recordType: "none" } }],
  });
  run.state.refuses = false;
  await run.admin.updatePipeline("line", mended);
  assertEquals([await run.replay(false), run.stored], [[Settled], [500]]);
});

Deno.test("a dead letter of a pod keeps the source's record", async () => {
  await using pods = await PickyPods.start();
  Object.assign(pods.refuses, { picky: false, store: true });
  await pods.push((await pods.pod("pod-1", "picky", "store")).url);
  assertEquals((await pods.replay()).status, Failed);
  pods.refuses.store = false;
  assertEquals((await pods.replay(true)).status, Settled);
  assertEquals(pods.stored.toSorted(), [1, 2, 3]);
});

Deno.test("a pod does not transform an output again that no edge took", async () => {
  await using setup = await RouterSetup.start();
  const { edges: [first, last], ...rest } = line("times", "store");
  await (await setup.admin()).createPipeline({
    ...rest,
    unrouted: UnroutedPolicy.DeadLetter,
    edges: [first!, { ...last, condition: { recordType: "none" } }],
  });
  const local = { address: "127.0.0.1:0", signals: false };
  const times = setup.own(
    await serveTransform((record) => ({
      ...record,
      payload: new TextEncoder().encode(`${numberOf(record) * 100}`),
    }), local),
  );
  const store = setup.own(await serveSink(() => {}, local));
  const { grpc } = await setup.own(
    new Sidecar({
      sidecarId: "pod-1",
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      services: [
        { name: "times", type: "transform", url: `http://${times.address}` },
        { name: "store", type: "sink", url: `http://${store.address}` },
      ],
    }),
  ).start();
  await using source = await SourceClient.connectToSidecar(
    `http://${grpc}`,
    "numbers",
  );
  await source.push(numbers(1, 5));
  await using letters = await DeadLetterClient.connect(setup.url);
  const [result] = await Array.fromAsync(
    letters.replay({ pipelineId: "line" }),
  );
  const [letter] = await Array.fromAsync(letters.list());
  assertEquals([result!.status, numberOf(letter!.record!)], [Failed, 500]);
});
