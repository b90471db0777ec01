/** Passes what the check of a call's token has found to the code that runs the call. */
import type { grpc } from "../runtime/grpc.ts";
import type { Reach } from "./reach.ts";
import type { Role } from "./roles.ts";
import type { WordFilter } from "./answer_words.ts";

export interface GatedCall {
  /** The name of the caller's token or certificate. */
  readonly caller: string;
  readonly role: Role;
  /** Undefined if the token has no limits. */
  readonly limits: CallLimits | undefined;
  /** Undefined if the role sees records, or if no answer of the method can quote one. */
  readonly withoutWords: WordFilter | undefined;
}

/** The limits of a token, for one call. */
export interface CallLimits {
  readonly reach: Reach;
  /** Throws PermissionDenied if the request names something out of reach. */
  check(request: Uint8Array): void;
  /** See `CallContext.takeOverSourceIds`. */
  takeOverSourceIds(): (sourceId: string) => void;
  /** Undefined if a stream must leave the answer out. */
  shownAnswer(answer: Uint8Array): Uint8Array | undefined;
  shownError(error: unknown): unknown;
  /** Why an open stream is out of reach by now. */
  refusalAfterRename(): string | undefined;
}

/** By the headers of the call, which are the only object that both see. */
export const gatedCalls: WeakMap<grpc.Metadata, GatedCall> = new WeakMap();
