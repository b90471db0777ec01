/**
 * Finds the routers that store dead letters: those in `--router`, and through them all other routers of
 * their cluster.
 */
import { asConveyorError, Code, ConveyorError } from "../../../base/errors.ts";
import type { DeadLetterClient } from "../../../../clients/dead_letter_client.ts";
import type { Call } from "../../command.ts";

/** The dead letters of one router. */
export interface Holder {
  readonly letters: DeadLetterClient;
  /** For the filter of each call. Empty if the client is connected to this router. */
  readonly at: { readonly nodeId?: bigint };
}

interface Found extends Holder {
  /** Words an error of this router. */
  readonly explain: (message: string, code: Code) => string;
}

/** With these codes, a router has answered. */
const refusals = [Code.InvalidArgument, Code.FailedPrecondition, Code.Aborted];

/** How many routers have done the work. */
export type Answered = "all" | "some" | "none";

/** Calls `work` for each router. If a router fails, reports it and continues with the next. */
export async function onEachHolder(
  call: Call,
  work: (holder: Holder) => Promise<void>,
  order: "in turn" | "at once" = "in turn",
): Promise<Answered> {
  await using clients = new AsyncDisposableStack();
  let answered = 0, failed = 0;
  const fail = (explain: Found["explain"], cause: unknown): void => {
    const { code, message } = asConveyorError(cause);
    call.fail(new ConveyorError(code, explain(message, code), { cause }));
    failed++;
  };
  const all = await findHolders(call, clients, fail);
  const isNamed = call.flags.text("scope") === "named";
  const found = all.filter(({ at }) => !isNamed || at.nodeId === undefined);
  const run = (holder: Found) =>
    work(holder).then(
      () => answered++,
      (error) => fail(holder.explain, error),
    );
  if (order === "at once") await Promise.all(found.map(run));
  else for (const holder of found) await run(holder);
  return answered === 0 ? "none" : failed > 0 ? "some" : "all";
}

async function findHolders(
  { session }: Call,
  clients: AsyncDisposableStack,
  fail: (explain: Found["explain"], cause: unknown) => void,
): Promise<readonly Found[]> {
  /** Both are by cluster and node id. */
  const named = new Map<string, Found>();
  const others = new Map<string, Found>();
  for (const router of session.routers) {
    const explain = (message: string) =>
      session.routers.length > 1 ? `${router}: ${message}` : message;
    try {
      const letters = clients.use(await session.letters(router));
      await using cluster = await session.cluster([router]);
      const { clusterId, nodeId } = await cluster.status();
      const holders = await letters.holders();
      named.set(`${clusterId} ${nodeId}`, { letters, at: {}, explain });
      for (const { nodeId, count } of holders) {
        const key = `${clusterId} ${nodeId}`;
        if (others.has(key)) continue;
        const explain = missing(nodeId, count);
        others.set(key, { letters, at: { nodeId }, explain });
      }
    } catch (error) {
      fail(explain, error);
    }
  }
  return [...new Map([...others, ...named]).values()];
}

function missing(nodeId: bigint, count: bigint | undefined): Found["explain"] {
  const known = count === undefined ? "" : ` (${count} at its last report)`;
  return (message, code) =>
    refusals.includes(code)
      ? `router ${nodeId}: ${message}`
      : `Cannot reach the dead letters of router ${nodeId}${known}: ${message}`;
}

export function noLetter(id: string): ConveyorError {
  return new ConveyorError(Code.NotFound, `There is no dead letter "${id}"`);
}
