/** Records without sequence numbers, pushed to a real router. */
import { assertEquals, assertRejects } from "@std/assert";
import {
  AckStatus,
  ConveyorError,
  type RecordOutcome,
  SourceClient,
} from "@conveyor/grpc";
import { RouterChannel } from "../../clients/router_channel.ts";
import { TcpProxy } from "../fixtures/net/tcp_proxy.ts";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../fixtures/routers/router_setup.ts";
import { until } from "../fixtures/time/until.ts";
import { outcomesIn } from "../../clients/push_error.ts";

const plain = (count: number, first: number) =>
  numbers(count, first).map(({ payload }) => ({ payload }));
const shown = (outcomes: readonly RecordOutcome[]): string =>
  outcomes.map(({ id, status }) => `${AckStatus[status]} ${id.sequenceNumber}`)
    .join(", ");

Deno.test("SourceClient.push() numbers records above those of earlier pushes and clients", async () => {
  await using setup = await RouterSetup.start();
  const stored = await setup.store();
  await (await setup.admin()).createPipeline(line("store"));
  const first = await setup.source();
  assertEquals(shown(await first.push(numbers(1, 0))), "Accepted 0");
  const both = await Promise.all([
    first.push(plain(2, 1)),
    first.push(plain(1, 3)),
  ]);
  assertEquals(shown(both.flat()), "Accepted 1, Accepted 2, Accepted 3");
  await first.push(numbers(1, 40));
  assertEquals(shown(await first.push(plain(1, 41))), "Accepted 41");
  await first.close();
  const second = await setup.source();
  const records = [...plain(1, 42), {
    ...plain(1, 43)[0],
    id: { partition: 5 },
  }];
  assertEquals(shown(await second.push(records)), "Accepted 42, Accepted 1");
  assertEquals(stored, [0, 1, 2, 3, 40, 41, 42, 43]);
  await assertRejects(
    () => second.push([...numbers(1, 50), ...plain(1, 51)]),
    ConveyorError,
    "records[1].id.sequenceNumber",
  );
});

Deno.test("SourceClient.push() numbers above rejected records and those in flight, and holds no offset back", async () => {
  await using setup = await RouterSetup.start();
  const first = await setup.source();
  assertEquals(
    shown(await first.push(plain(1, 1)).catch(outcomesIn)),
    "Rejected 1",
  );
  const gate = Promise.withResolvers<void>();
  const stored: number[] = [];
  await setup.sink(
    "store",
    (record) => (stored.push(numberOf(record)), gate.promise),
  );
  const admin = await setup.admin();
  await admin.createPipeline(line("store"));
  const left = assertRejects(() => first.push(plain(1, 2)));
  await until(() => stored.length === 1);
  await first.close();
  await left;
  const second = await setup.source();
  const pushed = second.push(plain(1, 3));
  await until(async () =>
    (await admin.metrics()).conveyor_records_under_way === 2
  );
  gate.resolve();
  assertEquals(shown(await pushed), "Accepted 3");
  assertEquals(await second.resumePositions(), new Map([[0, 4n]]));
});

Deno.test("SourceClient.push() neither repeats nor loses a record without a number after a lost connection", async () => {
  await using setup = await RouterSetup.start();
  await using proxy = new TcpProxy(Number(new URL(setup.url).port));
  const stored: number[] = [];
  await setup.sink("store", (record) => {
    if (stored.push(numberOf(record)) === 1) proxy.hold();
  });
  await (await setup.admin()).createPipeline(line("store"));
  const channel = await RouterChannel.connect(proxy.url);
  let resumes = 0;
  await using away = new SourceClient({
    unary: (method, ...call) => {
      if (method.path.endsWith("/GetSourceOffset")) resumes++;
      return channel.unary(method, ...call);
    },
    stream: (...call) => channel.stream(...call),
    close: () => channel.close(),
  }, "numbers");
  const other = await setup.source();
  const unacked = away.push(plain(1, 1));
  await until(async () => (await other.resumePositions()).get(0) === 2n);
  proxy.cut();
  proxy.release();
  assertEquals(shown(await unacked), "Duplicate 1");
  // After that question, the router would write the copies of settled records again.
  assertEquals(resumes, 1);

  // While the first client is away, another one uses its next number.
  proxy.cut();
  assertEquals(shown(await other.push(plain(1, 2))), "Accepted 2");
  await other.close();
  assertEquals(shown(await away.push(plain(1, 3))), "Accepted 3");
  assertEquals(stored, [1, 2, 3]);
});
