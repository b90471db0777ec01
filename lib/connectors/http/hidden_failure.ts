/** Finds the signs of a failure that common servers send with a status of success. */
import { isFailureSign } from "../shared/http/failure_signs.ts";
import { type Answer, isWebPage, textOf } from "../shared/http/http_answer.ts";

type Member = readonly [name: string, value: unknown];

const jsonStarts = new TextEncoder().encode("{[");

/** Names the sign, with the server's reason. It quotes no other member, because a success can have a secret. */
export function hiddenFailureOf(
  answer: Answer,
  sent: Uint8Array,
): string | undefined {
  const { status, body } = answer;
  if (status === 207) return "some records may have failed";
  if (!jsonStarts.includes(body.find(isVisible) ?? 0)) {
    return isWebPage(answer) ? "a web page" : undefined;
  }
  let isEcho: ((member: Member) => boolean) | undefined;
  // An array has one result for each record.
  for (const result of [parsed(textOf(answer))].flat()) {
    const members = Object.entries(Object(result));
    const signs = members.filter((member) => isFailureSign(...member));
    if (signs.length === 0) continue;
    isEcho ??= echoTest(new TextDecoder().decode(sent));
    // A server that refuses a record with `"ok": false` in it still gives its own reason.
    if (signs.every(isEcho)) continue;
    const reason = members.filter(([name]) => name === "message");
    return [...signs, ...reason].map(memberText).join(", ");
  }
}

/** Tells whether a request has a member, at any depth. A form or CSV has only its value. */
function echoTest(request: string): (member: Member) => boolean {
  const members = new Set<string>();
  const note = (name: string, value: unknown): unknown => {
    if (isFailureSign(name, value)) members.add(memberText([name, value]));
    return value;
  };
  const isJson = parsed(request, note) !== undefined ||
    request.trim().split("\n").every((it) => parsed(it, note) !== undefined);
  return (member) =>
    isJson ? members.has(memberText(member)) : hasField(request, member);
}

function hasField(request: string, [name, value]: Member): boolean {
  const words = request.split(/[\s",;&=]+/);
  return words.includes(name) && words.includes(`${value}`);
}

function memberText([name, value]: Member): string {
  return `"${name}": ${JSON.stringify(value)}`;
}

/** Undefined unless the text is JSON. */
function parsed(
  text: string,
  reviver?: (name: string, value: unknown) => unknown,
): unknown {
  try {
    return JSON.parse(text, reviver);
  } catch {
    return undefined;
  }
}

/** False for white space, and for the bytes of a byte order mark. */
function isVisible(byte: number): boolean {
  return byte > 0x20 && byte < 0x80;
}
