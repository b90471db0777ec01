/** Finds the signs of a failure that common servers send with a status of success. */
import {
  type Answer,
  isWebPage,
  membersOf,
} from "../../connector/http/http_answer.ts";

/** Names the sign. It quotes nothing, because the body can have a secret. */
export function doubtOf(answer: Answer): string | undefined {
  const { status, body } = answer;
  if (status === 207) return "the status 207";
  if (body[0] !== 0x7b) return isWebPage(answer) ? "a web page" : undefined;
  const { ok, success, errors } = membersOf(answer);
  if (ok === false) return '"ok": false';
  if (success === false) return '"success": false';
  return errors === true || Array.isArray(errors) && errors.length > 0
    ? '"errors"'
    : undefined;
}
