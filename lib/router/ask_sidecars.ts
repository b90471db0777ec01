/**
 * Asks many sidecars the same question. Each sidecar knows only its own records, and a router knows
 * all sidecars.
 */
import type { Dial } from "../core/net/rpc/dial.ts";
import type { Sidecar } from "../../proto/messages/state.ts";
import type { Method } from "../../proto/service.ts";
import { asConveyorError, type ConveyorError } from "../base/errors.ts";
import { sidecarsAskedAtOnce } from "./limits.ts";
import { ChannelPool } from "../core/net/channel_pool.ts";

/** One question to many sidecars. */
export interface SidecarQuestion {
  readonly method: Method<Uint8Array, Uint8Array, "unary">;
  readonly request: Uint8Array;
  /** Timeout of each answer. */
  readonly timeoutMs: number;
  readonly dial: Dial;
  /** A caller that asks often passes its open connections. Otherwise each call opens new connections. */
  readonly kept?: Pick<ChannelPool, "call"> | undefined;
}

/** The answer of one sidecar: a serialized message, or the error. */
export interface SidecarAnswer {
  readonly sidecarId: string;
  readonly answer: Uint8Array | ConveyorError;
}

/** Asks all live sidecars, some at a time. The answers are in the order of `sidecars`. */
export async function askSidecars(
  sidecars: readonly Readonly<Sidecar>[],
  { method, request, timeoutMs, dial, kept }: SidecarQuestion,
): Promise<readonly SidecarAnswer[]> {
  const asked = sidecars.filter(({ expired }) => !expired);
  if (asked.length === 0) return [];
  await using own = new ChannelPool({
    ...dial,
    connectTimeoutMs: timeoutMs,
  });
  const channels = kept ?? own;
  const { signal } = new AbortController();
  const answers: SidecarAnswer[] = [];
  const left = asked.entries();
  const ask = async (): Promise<void> => {
    for (const [at, sidecar] of left) {
      const answer = await channels.call(sidecar, method, request, {
        signal,
        timeoutMs,
      }).catch(asConveyorError);
      answers[at] = { sidecarId: sidecar.sidecarId, answer };
    }
  };
  await Promise.all(Array.from({ length: sidecarsAskedAtOnce }, ask));
  return answers;
}
