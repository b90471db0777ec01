import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import type { Call } from "../../../lib/cli/command.ts";
import { noteUnasked } from "../../../lib/cli/each_router.ts";
import { NodeRole } from "../../../proto/messages/router.ts";

const scaledAway = { role: NodeRole.Learner, healthy: false };

/** The note for a cluster with this many routers, of which this many were named. */
async function noted(all: number, named: number): Promise<string[]> {
  const notes: string[] = [];
  await noteUnasked({
    session: {
      routers: Array.from({ length: named }, (_, at) => `http://${at}`),
      admin: () =>
        all === 0
          ? Promise.reject(new ConveyorError(Code.Unavailable, "nobody"))
          : Promise.resolve({
            clusterStatus: () =>
              Promise.resolve({ nodes: [...Array(all).fill({}), scaledAway] }),
            [Symbol.asyncDispose]: () => Promise.resolve(),
          }),
    },
    note: (line: string) => notes.push(line),
  } as unknown as Call);
  return notes;
}

Deno.test("noteUnasked() reports that a cluster has more routers than were named", async () => {
  assertEquals(await noted(3, 1), [
    "This shows 1 of the 3 routers of the cluster; name all with --router to see the rest",
  ]);
  assertEquals(await noted(3, 3), []);
  assertEquals(await noted(1, 2), []);
  assertEquals(await noted(0, 1), []);
});
