/**
 * Builds answers and refusals, and has the rules that several aggregates share. A refusal has a
 * code, a field, the rule and the bad value. A refused command changes nothing.
 */
import { Code, quote } from "../../../base/errors.ts";
import type { Done, Refused, StateEvent } from "./types.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Answer } from "../../../../proto/messages/state.ts";

/** Characters of an id in the state. A longer one is InvalidArgument. */
export const idCharsMax = 512;

export function refuse(
  code: Code,
  field: string,
  rule: string,
  found: unknown,
): Refused {
  return {
    kind: "refused",
    refusal: { code, field, rule, found: quote(found) },
  };
}

export function done(
  events: readonly StateEvent[],
  answer: MessageInit<Answer> = {},
): Done {
  return { kind: "done", answer, events };
}

/** Refuses an id that is empty or too long. */
export function badId(field: string, id: string): Refused | undefined {
  if (id.length > 0 && id.length <= idCharsMax) return undefined;
  return refuse(
    Code.InvalidArgument,
    field,
    `must have 1 to ${idCharsMax} characters`,
    id.length > 0 ? `${id.length} characters` : id,
  );
}

/** Refuses an id that does not exist. */
export function notFound(field: string, what: string, id: string): Refused {
  return refuse(Code.NotFound, field, `must name a ${what} that exists`, id);
}

/** Refuses an entry above a limit of the state. */
export function noRoomFor(field: string, what: string, max: number): Refused {
  return refuse(
    Code.ResourceExhausted,
    field,
    `there may be at most ${max} ${what}`,
    max,
  );
}
