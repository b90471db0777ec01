/**
 * Goal: any router says where a record is, wherever in the cluster that is. Method: `ctl trace`
 * asks a router that never had the record.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  AdminClient,
  Code,
  ConveyorError,
  DeadLetterClient,
  RecordState,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { assertSays, ctl } from "../../fixtures/process/ctl.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";

const first = { sourceId: "numbers", sequenceNumber: 1n };

Deno.test("ctl trace follows records of another router: waiting, settled, dead letter, router killed", async () => {
  const env = { OTEL_EXPORTER_OTLP_ENDPOINT: "no URL" };
  await using cluster = await RouterCluster.start(3, { env });
  const [asked, owner] = [cluster.nodes[0]!, cluster.nodes[1]!];
  assertMatch(await asked.process.line("Tracing is off"), /OTLP_ENDPOINT/);
  const trace = (...args: string[]) =>
    ctl(["trace", "numbers", ...args, "--router", asked.url]);
  await using admin = await AdminClient.connect(asked.url);
  await admin.createPipeline(line("store"));
  {
    await using source = await SourceClient.connect(owner.url, "numbers");
    const pushed = source.push(numbers(3));
    await until(async () => {
      const { places: [place], unanswered } = await admin.traceRecord(first);
      return place?.state === RecordState.Waiting &&
        Object.keys(unanswered).length === 0;
    });
    assertMatch(
      (await trace("1")).stdout,
      /^STATE +PIPELINE +STAGE +AT +SINCE +REASON\nwaiting +line +store +router 2 +\S+Z +UNAVAILABLE: no healthy .*\n$/,
    );
    await using _sink = await serveSink((record) => {
      if (numberOf(record) === 2) {
        throw new ConveyorError(Code.InvalidArgument, "no 2");
      }
    }, registered(asked.url, "store"));
    await pushed;
    await using letters = await DeadLetterClient.connect(owner.url);
    const [letter] = await Array.fromAsync(letters.list());
    const [found, ...more] = JSON.parse(
      (await trace("2", "-o", "json")).stdout,
    );
    assertEquals(
      [found.state, found.process, found.dead_letter_id, more],
      ["dead_letter", "router 2", letter!.deadLetterId, []],
    );
  }
  assertSays(await trace("1"), "STATE\nsettled\n");
  const unknown = await trace("1", "--partition", "7");
  assertMatch(unknown.stderr, /Cannot find record 1 in partition 7/);
  assertEquals([unknown.code, (await trace("one")).code], [1, 64]);
  await owner.kill();
  const { code, stderr } = await trace("2");
  assertEquals(code, 69);
  assertMatch(stderr, /Cannot ask router 2, which may have the record/);
});

Deno.test("a router finds a record that one sidecar has sent to the service of another", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await admin.createPipeline(line("copy", "store"));
  const local = { address: "127.0.0.1:0", signals: false };
  const written = Promise.withResolvers<void>();
  const called = Promise.withResolvers<void>();
  const store = await serveSink(() => {
    called.resolve();
    return written.promise;
  }, local);
  const copy = await serveTransform((record) => record, local);
  const pod = (name: string, type: "sink" | "transform", address: string) =>
    setup.own(
      new Sidecar({
        sidecarId: `pod-${name}`,
        routers: setup.url,
        grpcAddr: "127.0.0.1:0",
        services: [{ name, type, url: `http://${address}` }],
      }),
    ).start();
  await pod("store", "sink", setup.own(store).address);
  const { grpc } = await pod("copy", "transform", setup.own(copy).address);
  await using source = await SourceClient.connectToSidecar(
    `http://${grpc}`,
    "numbers",
  );
  const pushed = source.push(numbers(1));
  await called.promise;
  const { places } = await admin.traceRecord(first);
  written.resolve();
  await pushed;
  assertEquals(
    places.map(({ process, stageId, state }) => [process, stageId, state]),
    [["sidecar pod-copy", "store", RecordState.Processing]],
  );
  assert(places.every(({ since }) => since !== undefined));
  const after = await admin.traceRecord(first);
  assertEquals(after.places.map(({ state }) => state), [RecordState.Settled]);
});
