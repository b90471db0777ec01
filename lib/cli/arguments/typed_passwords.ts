// Pure: no I/O, no clock, no randomness.
/**
 * Keeps the passwords of a command line out of messages, which can quote any argument, whole or cut. A password is
 * found by the text before it, so the password "postgres" does not hide the user "postgres".
 *
 *   argument:  postgres://ada:s3cret@host/shop           lead "//ada:", password "s3cret"
 *   message:   Cannot read "postgres://ada:s3cret@host/shop"
 *   shown:     Cannot read "postgres://ada:…@host/shop"
 */

/** Each finds a lead and a password. Nothing tells where the value of a field ends, so it has all the rest. */
const forms = [
  /((?:^|\/\/|=)[^\s:/@=]*:)(?!\/\/)(?<!https?:\/\/[^/]*:(?=\d+\/))(.+)@/gs,
  /((?:passw(?:or)?d|pwd|[?&;][\w-]*(?:secret|token|key|sig|signature))\s*=\s*)(.+)/gis,
  // As for MySQL's client.
  /^(-p)(.+)/gs,
];

export function passwordHider(
  args: readonly string[],
): (message: string) => string {
  const found = args.flatMap((arg) =>
    forms.flatMap((form) => [...arg.matchAll(form)])
  );
  return (message) =>
    found.reduce((text, [, lead, password]) => {
      const spellings = [password!, JSON.stringify(password).slice(1, -1)];
      const start = lead === "-p" ? '"-p' : lead!;
      return text.split(start).map((rest, at) => {
        const length = Math.max(...spellings.map((it) => sameChars(it, rest)));
        return at > 0 && length > 0
          ? `…${rest.slice(length).replace(/^…/, "")}`
          : rest;
      }).join(start);
    }, message);
}

function sameChars(one: string, other: string): number {
  let length = 0;
  while (length < one.length && one[length] === other[length]) length++;
  return length;
}
