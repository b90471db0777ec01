/** Finds the signs of a failure that common servers send with a status of success. */
import {
  type Answer,
  isWebPage,
  membersOf,
} from "../shared/http/http_answer.ts";

const openingBrace = 0x7b;

/** Names the sign, with the server's reason. It quotes no other member, because a success can have a secret. */
export function hiddenFailureOf(
  answer: Answer,
  sent: Uint8Array,
): string | undefined {
  const { status, body } = answer;
  if (status === 207) return "some records may have failed";
  if (body.find(isVisible) !== openingBrace) {
    return isWebPage(answer) ? "a web page" : undefined;
  }
  const members = membersOf(answer);
  const signs = signsIn(members);
  if (signs.length === 0) return undefined;
  const request = membersOf({ body: sent });
  const isOwn = (name: string): boolean =>
    JSON.stringify(members[name]) !== JSON.stringify(request[name]);
  // A server that refuses a record with `"ok": false` in it still gives its own reason.
  const names = [...signs, ...members.error ? ["error"] : []];
  if (!names.some(isOwn)) return undefined;
  return names.map((name) => `"${name}": ${JSON.stringify(members[name])}`)
    .join(", ");
}

function signsIn(
  { ok, success, errors }: Readonly<Record<string, unknown>>,
): readonly string[] {
  const hasErrors = errors === true ||
    Array.isArray(errors) && errors.length > 0;
  return [
    ...ok === false ? ["ok"] : [],
    ...success === false ? ["success"] : [],
    ...hasErrors ? ["errors"] : [],
  ];
}

/** False for white space, and for the bytes of a byte order mark. */
function isVisible(byte: number): boolean {
  return byte > 0x20 && byte < 0x80;
}
