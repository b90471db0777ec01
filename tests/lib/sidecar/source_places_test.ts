import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { Loopback } from "../../../lib/core/net/rpc/loopback.ts";
import { SourcePlaces } from "../../../lib/sidecar/source_places.ts";
import { sidecarDataService } from "../../../proto/services.ts";

/** A sidecar that has the pipeline "line". The test changes `facts`. */
function setUp() {
  const steps: string[] = [];
  const facts = {
    pipelineIds: ["line"],
    here: ["line"],
    /** The pipelines that the next heartbeat brings. */
    coming: [] as string[],
    isOwn: false,
    holds: 0,
    hasFunction: false,
    records: 0,
    error: undefined as Code | undefined,
  };
  const places = new SourcePlaces({
    cluster: new Loopback().add(sidecarDataService, {
      getSourceNeeds: () => {
        if (facts.error) throw new ConveyorError(facts.error, "no answer");
        return { needs: [{ pipelineIds: facts.pipelineIds }] };
      },
    }),
    assigned: {
      pipelinesOf: () => facts.here,
      routerSources: [],
      hasOwnSource: () => facts.isOwn,
      hasRouterWork: () => facts.hasFunction,
    },
    flow: {
      inFlightOf: () => facts.records,
      holdRestarts: () => () => {},
      holdSources: () => {
        facts.holds++;
        return () => facts.holds--;
      },
      troubledIds: ["line"],
      giveUpPipeline: () => {
        facts.records = 0;
        steps.push("give up");
      },
      commitOffsets: () => Promise.resolve(void steps.push("commit")),
    },
    refreshAssignments: () => {
      facts.here.push(...facts.coming.splice(0));
      return Promise.resolve();
    },
    onChange: () => {},
  });
  const user = {
    leave: () => steps.push("leave"),
    abandon: () => steps.push("abandon"),
  };
  return { places, facts, steps, user };
}

Deno.test("SourcePlaces passes a source with a pipeline that is not assigned here, also while routers are away", async () => {
  const { places, facts } = setUp();
  assertEquals(await places.find("shop", ""), "pod");
  facts.pipelineIds.push("other");
  assertEquals(await places.find("shop", ""), "router");
  facts.error = Code.Unavailable;
  assertEquals(await places.find("shop", ""), "router");
});

Deno.test("SourcePlaces passes a source with a function, also if no router has answered yet", async () => {
  const { places, facts } = setUp();
  Object.assign(facts, { hasFunction: true, error: Code.Unavailable });
  assertEquals(await places.find("shop", ""), "router");
});

Deno.test("SourcePlaces holds a source whose pipelines have changed, until a router has named them all", async () => {
  const { places, facts, user } = setUp();
  await places.find("shop", "", user);
  facts.here = ["line", "second"];
  facts.error = Code.Unavailable;
  places.look([]);
  await places.find("shop", "");
  assertEquals(facts.holds, 1);
  facts.pipelineIds = ["line", "second", "elsewhere"];
  facts.error = undefined;
  places.look([]);
  assertEquals([await places.find("shop", ""), facts.holds], ["router", 0]);
});

Deno.test("SourcePlaces does not hold a source of its own pod", async () => {
  const { places, facts, user } = setUp();
  await places.find("shop", "", user);
  Object.assign(facts, { here: ["line", "second"], isOwn: true });
  places.look([]);
  assertEquals(facts.holds, 0);
  await places.find("shop", "");
});

Deno.test("SourcePlaces admits no batch of an open stream to a new pipeline for routers", async () => {
  const { places, facts, user } = setUp();
  Object.assign(facts, { here: [], pipelineIds: [], isOwn: true });
  assertEquals(await places.find("shop", "", user), "pod");
  Object.assign(facts, { here: ["line"], hasFunction: true });
  places.look([]);
  assertEquals(facts.holds, 1);
  assertEquals([await places.find("shop", ""), facts.holds], ["router", 0]);
});

Deno.test("SourcePlaces passes no stream that opens before the first assignments", async () => {
  const { places, facts } = setUp();
  Object.assign(facts, { here: [], coming: ["line"] });
  assertEquals(await places.find("shop", ""), "pod");
});

Deno.test("SourcePlaces keeps stuck records if a router names a pipeline before its assignment is here", async () => {
  const { places, facts, steps, user } = setUp();
  await places.find("shop", "", user);
  Object.assign(facts, { here: [], coming: ["line"], records: 5 });
  assertEquals([await places.find("shop", ""), steps], ["pod", []]);
  facts.pipelineIds.push("elsewhere");
  assertEquals(await places.find("shop", ""), "router");
});

for (const [records, ...between] of [[0], [5, "abandon", "give up"]]) {
  Deno.test(`SourcePlaces ends the streams of a source with ${records} stuck records before a router gets it`, async () => {
    const { places, facts, steps, user } = setUp();
    await places.find("shop", "", user);
    Object.assign(facts, { hasFunction: true, records });
    places.look([]);
    assertEquals(places.settled("shop"), undefined);
    assertEquals(await places.find("shop", ""), "router");
    assertEquals(steps, ["leave", ...between, "abandon", "commit"]);
  });
}
