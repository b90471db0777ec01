// Pure: no I/O, no clock, no randomness.
/** What `check-service` found out, and what a failed call says about a service. */
import {
  Code,
  type ConveyorError,
  reasonIn,
  UnansweredError,
} from "../../../base/errors.ts";

export interface Finding {
  readonly check: string;
  /** Only "wrong" fails the command. */
  readonly verdict: "ok" | "wrong" | "unchecked";
  readonly message: string;
}

const finding =
  (verdict: Finding["verdict"]) =>
  (
    check: string,
    message: string,
  ): Finding => ({
    check,
    verdict,
    message,
  });
export const ok = finding("ok");
export const wrong = finding("wrong");
export const unchecked = finding("unchecked");

export function isWrong({ verdict }: Finding): boolean {
  return verdict === "wrong";
}

/** One finding for each different fault, or `passed` if there is none. */
export function verdicts(
  check: string,
  faults: readonly (string | undefined)[],
  passed: string,
): Finding[] {
  const named = [...new Set(faults)].filter((each) => each !== undefined);
  return named.length > 0
    ? named.map((fault) => wrong(check, fault))
    : [ok(check, passed)];
}

/** The status and the text of a failed call, as a sentence. */
export function failureText(error: ConveyorError): string {
  const status = Code[error.code]!.replace(/\B[A-Z]/g, "_$&").toUpperCase();
  const text = reasonIn(error).slice(0, 300);
  return `The call failed with ${status}: ${text.replace(/\.?\s*$/, ".")}`;
}

/** `advice` is for a service that may have refused only this command's request. Without it, any failure is wrong. */
export function failedCall(
  check: string,
  error: ConveyorError,
  advice?: string,
): Finding {
  const text = failureText(error);
  switch (error.code) {
    case Code.Unauthenticated:
    case Code.PermissionDenied:
      return wrong(check, `${text} Give its token with --bearer-token.`);
    case Code.DeadlineExceeded:
      return wrong(check, `${text} If it is only slow, raise --timeout-ms.`);
    case Code.Unavailable:
      return wrong(check, `${text} All records would wait.`);
    case Code.ResourceExhausted:
      return unchecked(check, `${text} Try again when it has room.`);
  }
  const isMalformed = error instanceof UnansweredError ||
    error.problem?.kind === "unreadable" ||
    error.message.includes("serialize response");
  return advice === undefined || isMalformed
    ? wrong(check, text)
    : unchecked(check, `${text} ${advice}`);
}
