/** Runs a command on each router, for data that every router keeps for itself. */
import { asConveyorError, ConveyorError } from "../base/errors.ts";
import {
  type GetClusterStatusResponse,
  NodeRole,
} from "../../proto/messages/router.ts";
import type { Call } from "./command.ts";

/**
 * Calls `work` with a client of each router. If a router fails, reports it and continues with the
 * next. Resolves with the number of routers that succeeded.
 */
export async function onEachRouter<Client extends AsyncDisposable>(
  { session: { routers }, fail }: Call,
  connect: (router: string) => Promise<Client>,
  work: (client: Client, router: string) => Promise<void>,
): Promise<number> {
  let answered = 0;
  for (const router of routers) {
    try {
      await using client = await connect(router);
      await work(client, router);
      answered++;
    } catch (thrown) {
      const { code, message } = asConveyorError(thrown);
      const place = routers.length > 1 ? `${router}: ` : "";
      fail(new ConveyorError(code, place + message, { cause: thrown }));
    }
  }
  return answered;
}

/**
 * Prints a note if the cluster has more routers than were named: each has its own records.
 */
export async function noteUnasked({ session, note }: Call): Promise<void> {
  const { length: asked } = session.routers;
  try {
    await using admin = await session.admin();
    // A router that was scaled away is still a member for a while.
    const all = (await admin.clusterStatus()).nodes
      .filter(({ role, healthy }) => healthy || role !== NodeRole.Learner)
      .length;
    if (all <= asked) return;
    note(
      `This shows ${asked} of the ${all} routers of the cluster; name all with ` +
        "--router to see the rest",
    );
  } catch {
    // Failures were reported before.
  }
}

/** Prints the alert of a router, if it has one. */
export function noteAlert(
  { nodeId, alert }: GetClusterStatusResponse,
  note: Call["note"],
): void {
  if (alert) note(`Alert: node ${nodeId} has ${alert}`);
}
