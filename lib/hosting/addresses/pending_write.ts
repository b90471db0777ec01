/** Flushes a single write, on the connection that took it. */
import { WriteStatus } from "../../../proto/messages/sink.ts";
import { rawMethod } from "../../../proto/service.ts";
import { sinkService } from "../../../proto/services.ts";
import { WriteResultView } from "../../../proto/write_result_view.ts";
import type { ChannelPool } from "../../net/channel_pool.ts";
import type { BytesMethod } from "../../records/flow/calls/stage_ports.ts";
import type { CallLimits } from "../../records/flow/ports.ts";

const { writeBatch, flush } = sinkService.methods;
const flushBytes = rawMethod(flush);
const view = new WriteResultView();

/** True if the call was a write, and its records are not durable yet. */
export function isPending({ path }: BytesMethod, answer: Uint8Array): boolean {
  if (path !== writeBatch.path) return false;
  try {
    if (!view.reset(answer).idsIfAllWritten()) view.addResponse();
    return view.status === WriteStatus.Pending;
  } catch {
    // The stage reports a malformed answer.
    return false;
  }
}

/** True if the sink has made the records of the request `write` durable. */
export async function flushAfter(
  write: Uint8Array,
  pool: ChannelPool,
  url: string,
  limits: CallLimits,
): Promise<boolean> {
  try {
    const { sinkId } = writeBatch.request.decode(write);
    const request = flush.request.encode({ sinkId, waitForCompletion: true });
    const answer = await pool.call(url, flushBytes, request, limits);
    return flush.response.decode(answer).success;
  } catch {
    return false;
  }
}
