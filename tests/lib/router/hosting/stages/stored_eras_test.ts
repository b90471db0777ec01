import { assertEquals, assertRejects } from "@std/assert";
import { commitOffsets } from "../../../../../lib/core/cluster/consensus/offset_changes.ts";
import {
  erasIn,
  erasKey,
  withNextEras,
} from "../../../../../lib/router/hosting/stages/stored_eras.ts";
import { noteOfRestore } from "../../../../../lib/core/cluster/state/last_restore.ts";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import {
  linePlan,
  machineWith,
} from "../../../../fixtures/state/stored_plans.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

Deno.test("a planned era begins with its reset, also if the router that has planned it is gone", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1), { state } = replicated;
  const key = erasKey("p", "once"), { signal } = new AbortController();
  const numbers = () => erasIn(state, key).map(({ number }) => number);
  const plan = (source: string) =>
    assertRejects(() =>
      withNextEras(
        replicated,
        new Map([[key, { source, sourceIds: [source] }]]),
        signal,
        () => Promise.reject(new Error("gone")),
      )
    );
  const reset = async (sourceId: string) => {
    await commitOffsets(replicated, [{ sourceId, partition: 0, offset: 1n }]);
    await replicated.change("reset", { resetOffsets: { sourceId } });
    return state.position(sourceId, 0)!.epoch;
  };
  await reset("api");
  await Promise.all([plan("api"), plan("file")]);
  assertEquals(numbers(), [0]);
  const first = await reset("file");
  assertEquals(numbers(), [0, first]);
  const second = await reset("api");
  assertEquals(numbers(), [0, first, second]);
});

/** One router without consensus, whose pipeline "p" has the dedupe stage "s1". */
class Router {
  readonly machine = machineWith([
    linePlan("p", [
      { source: "api" },
      { dedupe: { key: "key", within: "1h" } },
      { sink: "book" },
    ]),
  ]);
  readonly state = this.machine.state;
  /** The errors of the next changes. */
  errors: Code[] = [];

  change(_: string, command) {
    const code = this.errors.shift();
    if (code) return Promise.reject(new ConveyorError(code, "refused"));
    return Promise.resolve(this.machine.run(command).answer);
  }

  upToDate() {
    return Promise.resolve(this.state);
  }

  /** Resolves with the number of the reset. It begins an era at these stages. */
  async reset(...stageIds: string[]): Promise<number> {
    const { machine, state } = this,
      era = { source: "api", sourceIds: ["api"] };
    await withNextEras(
      this,
      new Map(stageIds.map((id) => [erasKey("p", id), era])),
      new AbortController().signal,
      async () => {
        await commitOffsets(this, [{
          sourceId: "api",
          partition: 0,
          offset: 1n,
        }]);
        machine.run({ resetOffsets: { sourceId: "api" } });
      },
    );
    return state.position("api", 0)!.epoch;
  }

  eras(stageId: string): number[] {
    return erasIn(this.state, erasKey("p", stageId)).map(({ number }) =>
      number
    );
  }
}

Deno.test("a later reset that keeps the keys leaves a stage in its era", async () => {
  const router = new Router(), first = await router.reset("s1");
  await router.reset();
  assertEquals(router.eras("s1"), [0, first]);
});

Deno.test("a reset deletes the eras of removed stages, but not during a restore", async () => {
  const router = new Router();
  await router.reset("removed");
  assertEquals(router.eras("removed"), [0]);
  Object.defineProperty(router.state, "isRestoring", { value: true });
  const number = await router.reset("removed");
  assertEquals(router.eras("removed"), [0, number]);
});

Deno.test("a reset goes on after a faster one, and does not happen if its era cannot be stored", async () => {
  const router = new Router();
  router.errors = [Code.Unavailable];
  await assertRejects(() => router.reset("s1"), ConveyorError, "refused");
  assertEquals(router.state.position("api", 0), undefined);
  router.errors = [Code.Aborted];
  const number = await router.reset("s1");
  assertEquals(router.eras("s1"), [0, number]);
});

Deno.test("a stage keeps its latest 32 eras", async () => {
  const router = new Router(), numbers: number[] = [];
  for (let n = 0; n < 33; n++) numbers.push(await router.reset("s1"));
  assertEquals(router.eras("s1"), numbers.slice(1));
});

Deno.test("a planned restore begins its era with the restore, and not with a reset", async () => {
  const router = new Router(), key = erasKey("p", "s1");
  const backup = { number: 1, atMs: 2 }, { signal } = new AbortController();
  await withNextEras(
    router,
    new Map([[key, { backup }]]),
    signal,
    async () => {},
  );
  await router.reset();
  assertEquals(router.eras("s1"), [0]);
  router.machine.run(noteOfRestore(57, router.state.checkpoints)!);
  assertEquals(router.eras("s1"), [0, 57]);
  assertEquals(erasIn(router.state, key)[1].backup, backup);
});

Deno.test("a reset that concerns no dedupe stage waits for no further round of the cluster", async () => {
  const router = new Router();
  let rounds = 0;
  router.upToDate = () => (rounds++, Promise.resolve(router.state));
  await router.reset();
  assertEquals(rounds, 0);
});
