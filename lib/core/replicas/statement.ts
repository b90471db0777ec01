// Pure: no I/O, no clock, no randomness.
/** Reads what a service states about itself, in its registration and in its answer to `GetCapabilities` or `GetCapacity`. */
import { rawMethod } from "../../../proto/service.ts";
import {
  lookupService,
  sinkService,
  transformService,
} from "../../../proto/services.ts";
import type { BytesMethod } from "../flow/calls/stage_ports.ts";

/** The kinds of stages whose services can state limits. */
export type Role = "transform" | "lookup" | "sink";

/** A field with 0, false or an empty list states nothing, as on the wire. */
export interface Statement {
  /** Largest number of records in a call. */
  readonly recordsMax?: number;
  /** Largest number of calls at a time. */
  readonly callsMax?: number;
  readonly recordTypes?: readonly string[];
  /** True for a sink that drops records whose idempotency key it has. */
  readonly exactlyOnce?: boolean;
  /** True for a lookup that takes only one record in a call. */
  readonly lacksBatches?: boolean;
  /** True for a lookup or transform that may get several batches of a lane at once. */
  readonly anyOrder?: boolean | undefined;
}

export interface Question {
  readonly method: BytesMethod;
  /** Throws a WireError if the answer is malformed. */
  readonly read: (answer: Uint8Array) => Statement;
}

const ofTransform = transformService.methods.getCapabilities;
const ofLookup = lookupService.methods.getCapabilities;
const ofSink = sinkService.methods.getCapacity;

/** How the router asks each kind of service. */
export const questions: Readonly<Record<Role, Question>> = {
  transform: {
    method: rawMethod(ofTransform),
    read: (answer) => {
      const stated = ofTransform.response.decode(answer);
      return {
        recordsMax: stated.maxBatchSize,
        callsMax: stated.maxConcurrentBatches,
        recordTypes: stated.supportedRecordTypes,
        anyOrder: stated.anyOrder,
      };
    },
  },
  lookup: {
    method: rawMethod(ofLookup),
    read: (answer) => {
      const stated = ofLookup.response.decode(answer);
      return {
        recordsMax: stated.maxBatchSize,
        lacksBatches: !stated.supportsBatch,
        anyOrder: stated.anyOrder,
      };
    },
  },
  sink: {
    method: rawMethod(ofSink),
    read: (answer) => {
      const { availableCapacity, exactlyOnce } = ofSink.response.decode(answer);
      return { recordsMax: Number(availableCapacity), exactlyOnce };
    },
  },
};

/** The lowest of the limits that are stated. Infinity if none is. */
export function lowest(a: number | undefined, b: number | undefined): number {
  return Math.min(a || Infinity, b || Infinity);
}

export function allowsType({ recordTypes }: Statement, type: string): boolean {
  return !recordTypes?.length || recordTypes.includes(type);
}
