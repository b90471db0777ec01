/** Asks for a held record. Its name does not say which process holds it, so the called router asks all. It needs no leader. */
import { type Method, rawMethod } from "../../../proto/service.ts";
import { abortable } from "../../base/abortable.ts";
import {
  asConveyorError,
  type Code,
  ConveyorError,
} from "../../base/errors.ts";
import {
  type RouterPlace,
  sidecarCallee,
} from "../../core/cluster/consensus/other_routers.ts";
import { runningPlaces } from "../../core/cluster/state/sidecar_reach.ts";
import type { Flow } from "../../core/flow/front/flow.ts";
import { serviceConnectTimeoutMs } from "../../core/limits.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import { shownProcess } from "../../core/net/access/shown_sentences.ts";
import { ChannelPool } from "../../core/net/channel_pool.ts";
import type { Dial } from "../../core/net/rpc/dial.ts";
import { askRouters } from "../ask_routers.ts";
import { askSidecars } from "../ask_sidecars.ts";

export interface HolderParts extends RouterPlace {
  readonly flow: Pick<Flow, "usedRuns">;
  readonly dial: Dial;
}

export interface HolderQuestion<Request, Result> {
  readonly method: Method<Request, Result, "unary">;
  readonly request: Request;
  /** The sidecars of these pipelines are asked. The ids are the stored ones. */
  readonly pipelineIds: readonly string[];
  readonly timeoutMs: number;
  /** Answers for this router. */
  readonly here: () => Promise<Result>;
}

export interface HolderAnswer<Result> {
  /** "router 2". */
  readonly place: string;
  readonly result: Result | ConveyorError;
}

export async function askHolders<Request, Result>(
  parts: HolderParts,
  { method, request, pipelineIds, timeoutMs, here }: HolderQuestion<
    Request,
    Result
  >,
  signal: AbortSignal,
): Promise<readonly HolderAnswer<Result>[]> {
  const { nodeId, dial, replicated: { state } } = parts;
  await using kept = new ChannelPool({
    ...dial,
    connectTimeoutMs: serviceConnectTimeoutMs,
  });
  const question = {
    method: rawMethod(method),
    request: method.request.encode(request as never),
    timeoutMs,
    dial,
    kept,
  };
  const pods = pipelineIds.flatMap((id) => runningPlaces(state, id))
    .flatMap(({ sidecarId }) => state.sidecars.get(sidecarId) ?? []);
  const callees = [...new Set(pods)].map((pod) => sidecarCallee(parts, pod));
  const [own, routers, sidecars] = await abortable(
    Promise.all([
      here().catch(asConveyorError),
      askRouters(parts, question, signal, { includeExpired: true }),
      askSidecars(callees, question),
    ]),
    signal,
  );
  const answerOf = (place: string, answer: Uint8Array | ConveyorError) => {
    const isError = answer instanceof ConveyorError;
    return { place, result: isError ? answer : method.response.decode(answer) };
  };
  return [
    { place: `router ${nodeId}`, result: own },
    ...routers.map((it) => answerOf(`router ${it.nodeId}`, it.answer)),
    ...sidecars.map((it) => answerOf(`sidecar ${it.sidecarId}`, it.answer)),
  ];
}

export function failuresIn(
  answers: readonly HolderAnswer<unknown>[],
  code?: Code,
): { place: string; error: ConveyorError }[] {
  return answers.flatMap(({ place, result: error }) =>
    error instanceof ConveyorError && error.code === (code ?? error.code)
      ? { place, error }
      : []
  );
}

/** Names a process that has not said whether it holds the record. Undefined if all have answered. */
export function silentHolder(
  answers: readonly HolderAnswer<unknown>[],
  reach: Reach | undefined,
): string | undefined {
  const [silent] = failuresIn(answers);
  return silent &&
    `${
      shownProcess(silent.place, reach)
    } may hold it, but does not answer: ${silent.error.message}`;
}

/** The reason if all processes have answered. */
export const notHeld =
  "no stage holds a record of this name. It has passed or is a dead letter, unless its source is just sending it again";
