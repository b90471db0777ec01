/**
 * Goal: a dead letter of a stage that runs in a pod can be replayed like any other. Method: a router and
 * sidecars in this process, and services that refuse a record until the test changes that.
 */
import { assert, assertEquals } from "@std/assert";
import { type DeadLetter, ReplayStatus } from "@conveyor/grpc";
import { PickyPods } from "../../fixtures/sidecars/picky_pods.ts";

/** Fails unless the only dead letter is `before` after another failure. Returns it. */
async function failedAgain(
  pods: PickyPods,
  before: DeadLetter,
): Promise<DeadLetter> {
  const [again, ...others] = await pods.letters();
  assertEquals(others, []);
  assertEquals(again?.deadLetterId, before.deadLetterId);
  assertEquals(again?.firstFailure, before.firstFailure);
  assert(again!.attempts > before.attempts);
  return again!;
}

Deno.test("a dead letter of a pod is replayed with the services of pods, and the replay is refused if no pod is left", async () => {
  await using pods = await PickyPods.start();
  const { url, sidecar } = await pods.pod("pod-1", "picky", "store");
  const letter = await pods.push(url);
  const failed = await pods.replay();
  assertEquals(
    [failed.status, failed.errorCode, failed.errorMessage],
    [ReplayStatus.Failed, "INVALID_ARGUMENT", "picky takes no 2"],
  );
  await failedAgain(pods, letter);

  await sidecar.close();
  const refused = await pods.replay();
  assertEquals(
    [refused.status, refused.errorMessage],
    [
      ReplayStatus.Refused,
      'Cannot replay dead letter: no router and no pod reaches service "picky" and service "store"',
    ],
  );

  pods.refuses.picky = false;
  await pods.pod("pod-2", "picky", "store");
  assertEquals((await pods.replay(true)).status, ReplayStatus.Settled);
  assertEquals([pods.stored.toSorted(), await pods.letters()], [[1, 2, 3], []]);
});

Deno.test("a dead letter that passes the service of one pod and fails again in another keeps its id and history", async () => {
  await using pods = await PickyPods.start();
  await pods.pod("pod-store", "store");
  const { url } = await pods.pod("pod-picky", "picky");
  const letter = await pods.push(url);
  Object.assign(pods.refuses, { picky: false, store: true });
  const failed = await pods.replay();
  assertEquals(
    [failed.status, failed.errorMessage],
    [ReplayStatus.Failed, "store takes no 2"],
  );
  const again = await failedAgain(pods, letter);
  assertEquals([letter.stageId, again.stageId], ["picky", "store"]);

  pods.refuses.store = false;
  assertEquals((await pods.replay()).status, ReplayStatus.Settled);
  assertEquals([pods.stored.toSorted(), await pods.letters()], [[1, 2, 3], []]);
});
