/**
 * Checks the role of each gRPC call when its headers arrive, before any message is read, and gives
 * the call of a limited token its limits. Streams can last for days, so they are checked again when
 * the tokens change, and when a pipeline is renamed.
 */
import { plainClient } from "../../../base/address_forms.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { beyondLimitsKey } from "../../../base/metadata_keys.ts";
import { PassingMap } from "../../../base/passing_map.ts";
import { RareWarnings } from "../rare_warnings.ts";
import type { grpc } from "../runtime/grpc.ts";
import { type Access, type Credentials, missingRole } from "./access.ts";
import { CallLimit, refusalOfMethod } from "./call_limit.ts";
import { type CallLimits, gatedCalls } from "./gated_calls.ts";
import { type Role, seesRecords } from "./roles.ts";
import { wordFilterAt } from "./answer_words.ts";
import { Reach } from "./reach.ts";
import type { Caller } from "./tokens_file.ts";
import { permittedAt } from "./method_roles.ts";
import { certificateNamesOf } from "../tls/certificate_names.ts";
import { replaceMethod } from "../runtime/replace_method.ts";

type Call = grpc.ServerInterceptingCallInterface;
type Identity = ReturnType<Access["identify"]>;

export type LimitedCaller = Pick<Caller, "name" | "only">;

/** A call that does not come by gRPC, as the log names it. */
export interface OtherCall {
  readonly client: string;
  readonly path: string;
}

export class CallGate {
  readonly #access: Access;
  readonly #warnings = new RareWarnings();
  /** For each open stream, the function that checks it again. */
  readonly #streams = new PassingMap<number, () => void>();
  /** For each open stream of a limited token, the function that checks its names again. */
  readonly #limitedStreams = new PassingMap<number, () => void>();
  #streamsOpened = 0;
  #callsWithoutRole = 0;

  constructor(access: Access) {
    this.#access = access;
  }

  /** Calls that were refused, or would be if tokens were required. */
  get callsWithoutRole(): number {
    return this.#callsWithoutRole;
  }

  /** Changes the call instead of wrapping it, because served_stream.ts needs its HTTP/2 stream. */
  readonly interceptor: grpc.ServerInterceptor = (method, call) => {
    const start = call.start.bind(call);
    const isStream = method.responseStream || method.requestStream;
    const number = isStream ? ++this.#streamsOpened : undefined;
    replaceMethod(call, "start", (listener) =>
      start({
        ...listener,
        onReceiveMetadata: (metadata) => {
          const { path } = method;
          if (permittedAt(path) === "anyone") {
            return listener.onReceiveMetadata(metadata);
          }
          const identify = () =>
            this.#access.identify(credentialsOf(call, metadata));
          const caller = identify();
          const details = this.#refusalOf(path, call, caller);
          if (details !== undefined) {
            const code = Code.PermissionDenied as number;
            return call.sendStatus({ code, details });
          }
          const endFor = (details: string | undefined): void => {
            if (details === undefined) return;
            // UNAVAILABLE makes the client call again. It may have a new token by now.
            call.sendStatus({ code: Code.Unavailable as number, details });
            listener.onCancel();
          };
          if (typeof caller !== "string") {
            const limits = caller.only && this.#limitsOf(path, call, caller);
            const { name, role } = caller;
            const withoutWords = seesRecords(role)
              ? undefined
              : wordFilterAt(path);
            gatedCalls.set(metadata, {
              caller: name,
              role,
              limits,
              withoutWords,
            });
            if (limits && number !== undefined) {
              const check = () => endFor(limits.refusalAfterRename());
              this.#limitedStreams.set(number, check);
            }
          }
          if (number !== undefined) {
            this.#streams.set(number, () => {
              const now = identify();
              endFor(
                this.#refusalOf(path, call, now) ??
                  this.#changeOfLimits(caller, now),
              );
            });
          }
          listener.onReceiveMetadata(metadata);
        },
        // grpc-js calls this at every end of a call.
        onCancel: () => {
          if (number !== undefined) {
            this.#streams.delete(number);
            this.#limitedStreams.delete(number);
          }
          listener.onCancel();
        },
      }));
    return call as grpc.ServerInterceptingCall;
  };

  /** Ends the streams of callers that have lost their role, or have other limits now. */
  checkStreams(): void {
    for (const check of this.#streams.values()) check();
  }

  /** As `Guard.checkNames`. */
  checkNames(): void {
    if (!this.#access.isRequired) return;
    for (const check of this.#limitedStreams.values()) check();
  }

  /** As `Guard.noteRefusal`. */
  noteRefusal(
    { client, path }: OtherCall,
    caller: LimitedCaller,
    why: string,
  ): string {
    const reason = beyondLimitsText(caller, why);
    this.#note("Call refused", path, client, reason);
    return reason;
  }

  #refusalOf(path: string, call: Call, caller: Identity): string | undefined {
    const lacked = missingRole(permittedAt(path) as readonly Role[], caller);
    if (lacked !== undefined) {
      return this.#noted("Call served without its role", path, call, lacked);
    }
    if (typeof caller === "string" || !caller.only) return undefined;
    return this.#beyondLimits(path, call, caller, refusalOfMethod(path));
  }

  #limitsOf(path: string, call: Call, caller: Caller): CallLimits | undefined {
    // Only optional tokens let such a call through.
    if (refusalOfMethod(path) !== undefined) return undefined;
    const { facts, isRequired } = this.#access;
    const limit = new CallLimit(path, new Reach(caller.only!, facts));
    let refusal: ConveyorError | undefined;
    const refuse = (why: string | undefined): void => {
      const reason = this.#beyondLimits(path, call, caller, why);
      if (reason === undefined) return;
      const metadata = { [beyondLimitsKey]: ["true"] };
      throw refusal = new ConveyorError(Code.PermissionDenied, reason, {
        metadata,
      });
    };
    return {
      reach: this.#access.reachOf(caller)!,
      check: (request) => refuse(limit.refusalOf(request)),
      refusalAfterRename: () =>
        this.#beyondLimits(path, call, caller, limit.refusalAfterRename()),
      takeOverSourceIds: () => {
        limit.skipRecords();
        return (sourceId) => refuse(limit.refusalOfSource(sourceId));
      },
      shownAnswer: (answer) => isRequired ? limit.shownAnswer(answer) : answer,
      // A handler can wrap the refusal of a later request in an error of its own.
      shownError: (error) =>
        refusal ?? (isRequired ? limit.shownError(error) : error),
    };
  }

  #beyondLimits(
    path: string,
    call: Call,
    caller: LimitedCaller,
    why: string | undefined,
  ): string | undefined {
    if (why === undefined) return undefined;
    const reason = beyondLimitsText(caller, why);
    return this.#noted("Call served beyond its limits", path, call, reason);
  }

  /** A stream has passed its earlier checks under the old patterns, so it must begin again. */
  #changeOfLimits(before: Identity, now: Identity): string | undefined {
    const limitsOf = (caller: Identity) =>
      typeof caller === "string" ? undefined : caller.only?.toString();
    return this.#access.isRequired && limitsOf(before) !== limitsOf(now)
      ? "the limits of its token have changed"
      : undefined;
  }

  /** Counts and logs a refusal. Returns `reason`, or undefined if the call is served anyway. */
  #noted(
    served: string,
    path: string,
    call: Call,
    reason: string,
  ): string | undefined {
    const { isRequired } = this.#access;
    const client = plainClient(call.getPeer()).replace(/:\d+$/, "");
    this.#note(isRequired ? "Call refused" : served, path, client, reason);
    return isRequired ? reason : undefined;
  }

  #note(event: string, path: string, client: string, reason: string): void {
    this.#callsWithoutRole++;
    this.#warnings.warn(event, { client, path, reason });
  }
}

function beyondLimitsText({ name, only }: LimitedCaller, why: string): string {
  return `${quote(name)} is limited to ${only}, but ${why}`;
}

function credentialsOf(call: Call, metadata: grpc.Metadata): Credentials {
  return {
    authorization: metadata.get("authorization")[0]?.toString(),
    certificateNames: () => certificateNamesOf(call),
  };
}
