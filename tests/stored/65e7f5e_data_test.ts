/**
 * Goal: this version opens everything that users stored with release 65e7f5e. Method: a router in this
 * process opens data directories and a backup that the released code wrote (see released/write.ts).
 */
import { assert, assertEquals, assertObjectMatch } from "@std/assert";
import {
  BackupClient,
  DeadLetterClient,
  RegistryClient,
  ReplayStatus,
} from "@conveyor/grpc";
import {
  backupId,
  checkpoint,
  directories,
  failed,
  group,
  largeNumber,
  line,
  numberIn,
  offsets,
  payloadOf,
  recordCount,
  spare,
} from "../fixtures/releases/65e7f5e/written.ts";
import { unpackReleased } from "../fixtures/releases/released_data.ts";
import { RouterSetup } from "../fixtures/routers/router_setup.ts";

/** Fails unless the router has the whole stored state. */
async function checkState(setup: RouterSetup): Promise<void> {
  const admin = await setup.admin();
  const pipelines = await Promise.all(
    [line, spare].map(({ id }) => admin.getPipeline(id)),
  );
  for (const [at, written] of [line, spare].entries()) {
    assertObjectMatch(pipelines[at]!.config, written);
  }
  const checkpoints = await setup.checkpoints();
  const next = (at: bigint): bigint => at + 1n;
  assertEquals(
    await checkpoints.resumePositions("numbers"),
    new Map([[0, next(BigInt(recordCount))]]),
  );
  assertEquals(
    await checkpoints.resumePositions("meters"),
    new Map([...offsets].map(([partition, at]) => [partition, next(at)])),
  );
  const read = await checkpoints.groupOffsets(group.groupId);
  assertEquals(read.get(group.sourceId)?.get(group.partition), group.offset);
  const { serviceId, data } = checkpoint;
  assertEquals((await checkpoints.checkpoint(serviceId))?.data, data);
  const registry = setup.own(await RegistryClient.connect(setup.url));
  const services = await registry.listServices({ includeUnhealthy: true });
  assertEquals(
    services.map(({ identity }) => identity?.serviceId),
    [group.serviceId],
  );
  // The service is still a member, so the generation stays.
  const { generation } = await registry.joinGroup(group);
  assertEquals(generation, group.generation);
}

async function checkLetters(setup: RouterSetup): Promise<void> {
  const letters = setup.own(await DeadLetterClient.connect(setup.url));
  const kept = await Array.fromAsync(letters.list());
  assertEquals(kept.map(({ record }) => numberIn(record!)), failed);
  for (const { deadLetterId, errorCode } of kept) {
    assertEquals(errorCode, "INVALID_ARGUMENT");
    const { record } = await letters.get(deadLetterId);
    assertEquals(record!.payload, payloadOf(numberIn(record!)));
  }
  const stored: number[] = [];
  await setup.transform("picky", (record) => record);
  await setup.sink("store", (record) => void stored.push(numberIn(record)));
  const replays = letters.replay({ pipelineId: line.id });
  for await (const { status, errorMessage } of replays) {
    assertEquals(status, ReplayStatus.Settled, errorMessage);
  }
  assertEquals(stored.sort((a, b) => a - b), failed);
  assert(stored.includes(largeNumber));
  assertEquals((await letters.stats()).count, 0n);
}

for (const name of directories) {
  Deno.test(`a data directory of release 65e7f5e opens whole after a router was ${name}`, async () => {
    await using setup = await RouterSetup.start({}, (directory) => {
      return unpackReleased(name, directory);
    });
    await checkState(setup);
    await checkLetters(setup);
  });
}

Deno.test("a backup of release 65e7f5e is restored whole", async () => {
  await using setup = await RouterSetup.start({}, async (directory) => {
    const old = `${directory}/old`;
    await unpackReleased("stopped", old);
    await Deno.rename(`${old}/backups`, `${directory}/backups`);
  });
  const backups = setup.own(await BackupClient.connect(setup.url));
  await backups.restore(backupId);
  await checkState(setup);
});
