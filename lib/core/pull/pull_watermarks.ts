/**
 * Reads the watermarks of a pulled source at regular intervals, and reports higher ones to the cluster. Sources that
 * push report their own watermarks.
 */
import type { Watermark } from "../../../proto/messages/common.ts";
import { rawMethod } from "../../../proto/service.ts";
import { sourceService } from "../../../proto/services.ts";
import { asConveyorError, Code, isMissingRoute } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { pullWatermarkMs, pullWatermarkTimeoutMs } from "../limits.ts";
import type { PullPorts, PullTarget } from "./source_pull.ts";

const { methods } = sourceService;
const getWatermark = rawMethod(methods.getWatermark);
const response = sourceService.methods.getWatermark.response;
const nothing = new Uint8Array(0);

/** Reads watermarks until `signal` aborts or the source reports that it has none. */
export async function followWatermarks(
  target: PullTarget,
  ports: PullPorts,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      await reportWatermarks(target, ports, signal);
    } catch (thrown) {
      const { code, message } = asConveyorError(thrown);
      if (code === Code.Unimplemented && !isMissingRoute(thrown)) return;
      log.debug("Source watermarks unavailable", {
        source: target.sourceId,
        reason: message,
      });
    }
    await pause(pullWatermarkMs, signal, ports.scheduler);
  }
}

async function reportWatermarks(
  { url, sourceId }: PullTarget,
  { channels, progress }: PullPorts,
  signal: AbortSignal,
): Promise<void> {
  const limits = { timeoutMs: pullWatermarkTimeoutMs, signal };
  const bytes = await channels.call(url, getWatermark, nothing, limits);
  const risen = response.decode(bytes).watermarks.filter((watermark) =>
    // A source can report only its own watermarks.
    watermark.sourceId === sourceId &&
    isLater(watermark, progress.watermark(sourceId, watermark.partition))
  );
  if (risen.length > 0) await progress.raise(risen);
}

/** True if a watermark is higher than the known one. */
function isLater(
  { timestamp, position }: Watermark,
  known: Pick<Watermark, "timestamp" | "position"> | undefined,
): boolean {
  if (timestamp === undefined) return false;
  if (known?.timestamp === undefined) return true;
  const seconds = timestamp.seconds - known.timestamp.seconds;
  const nanos = timestamp.nanos - known.timestamp.nanos;
  if (seconds !== 0n) return seconds > 0n;
  return nanos > 0 || nanos === 0 && position > known.position;
}
