// Pure: no I/O, no clock, no randomness.
/** The figures of buffers, which travel with the lag of their readers. */
import type { BufferFill } from "../../../../proto/messages/router.ts";
import type { StageLag } from "../../../../proto/messages/sidecar.ts";
import { msOf, timestampOf } from "../../../base/wire_time.ts";
import type { Fill } from "../../../connectors/shared/contract/lag.ts";
import type { Metric } from "../../../core/monitoring/sample.ts";

export function fillMessage(fill: Fill): BufferFill {
  const { bytes, waitingBytes, capacityBytes, oldestMs } = fill;
  return {
    bytes: BigInt(bytes),
    waitingBytes: BigInt(waitingBytes),
    capacityBytes: BigInt(capacityBytes),
    ...oldestMs !== undefined && { oldestAt: timestampOf(oldestMs) },
  };
}

export function fillIn(message: BufferFill): Fill {
  return {
    bytes: Number(message.bytes),
    waitingBytes: Number(message.waitingBytes),
    capacityBytes: Number(message.capacityBytes),
    oldestMs: msOf(message.oldestAt),
  };
}

/** By pipeline id. */
export function fillsOf(lags: readonly StageLag[]): Map<string, Fill> {
  return new Map(
    lags.flatMap(({ pipelineId, lag }) =>
      lag?.buffer ? [[pipelineId, fillIn(lag.buffer)] as const] : []
    ),
  );
}

export function fillMetrics(
  lags: readonly StageLag[],
  nowMs: number,
): Metric[] {
  const fills = [...fillsOf(lags)];
  const gauge = (
    name: string,
    help: string,
    valueOf: (fill: Fill) => number,
  ): Metric => ({
    name,
    kind: "gauge",
    help,
    samples: fills.map(([pipeline, fill]) => ({
      labels: { pipeline },
      value: valueOf(fill),
    })),
  });
  return [
    gauge(
      "conveyor_buffer_bytes",
      "The records in a buffer.",
      (it) => it.bytes,
    ),
    gauge(
      "conveyor_buffer_waiting_bytes",
      "The records in a buffer that are not settled.",
      (it) => it.waitingBytes,
    ),
    gauge(
      "conveyor_buffer_capacity_bytes",
      "The most that a buffer can hold.",
      (it) => it.capacityBytes,
    ),
    gauge(
      "conveyor_buffer_reach_seconds",
      "The age of the oldest record in a buffer.",
      ({ oldestMs = nowMs }) => Math.max(0, nowMs - oldestMs) / 1_000,
    ),
  ];
}
