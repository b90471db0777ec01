import { assertEquals, assertMatch } from "@std/assert";
import { redis } from "../../../lib/connectors/redis/definition.ts";
import {
  advice,
  splitAdvice,
  withAdviceByPhrase,
} from "../../../lib/base/advice.ts";
import { explained } from "../../../lib/core/monitoring/problems/usual_causes.ts";
import {
  Code,
  ConveyorError,
  UnansweredError,
} from "../../../lib/base/errors.ts";
import { failureOf } from "../../../lib/core/flow/failure.ts";

const phrases = [
  ["connect ECONNREFUSED 127.0.0.1:1", advice.refused],
  ["Connection refused (os error 111)", advice.refused],
  ["the target machine actively refused it. (os error 10061)", advice.refused],
  ["connection refused", advice.refused],
  ["getaddrinfo ENOTFOUND db", advice.unknownHost],
  ["failed to lookup address information: Try again", advice.unknownHost],
  ["connect ETIMEDOUT", advice.unreachable],
  ["No route to host (os error 113)", advice.unreachable],
  ["invalid peer certificate: UnknownIssuer", advice.unknownAuthority],
  ["self-signed certificate in certificate chain", advice.unknownAuthority],
  ["unable to verify the first certificate", advice.unverified],
  ["self-signed certificate", advice.selfSigned],
  [
    "invalid peer certificate: Other(OtherError(CaUsedAsEndEntity))",
    advice.selfSigned,
  ],
  [
    "invalid peer certificate: Other(OtherError(UnsupportedCertVersion))",
    advice.version1,
  ],
  ["Hostname/IP does not match certificate's altnames", advice.otherName],
  ["received corrupt message of type InvalidContentType", advice.noTls],
] as const;

Deno.test("a library's phrase gets its advice once, and a problem shows it as the next step", () => {
  for (const [phrase, { text }] of phrases) {
    const detail = `Cannot use stream "Bob's" at db:1: ${phrase}`;
    const message = withAdviceByPhrase(withAdviceByPhrase(detail));
    assertEquals(splitAdvice(message), { detail, nextStep: text });
  }
  assertMatch(
    withAdviceByPhrase('Unknown RESP type 72 "H"', redis.explanations),
    /not Redis/,
  );
});

Deno.test("a user's name or text gets no advice", () => {
  const names = [
    "certificate",
    "timeout",
    "readonly",
    "ECONNREFUSED",
    "UnknownIssuer",
    "connection refused",
  ];
  const messages = [
    ...names.map((name) => `no such table: ${name}`),
    ...[...names, ...phrases.map(([phrase]) => phrase)].flatMap((text) => [
      `relation "${text}" does not exist`,
      `Can't write: Duplicate entry '${text}'`,
      `Unknown table \`${text}\``,
      `Key (line)=(${text}) already exists`,
      `http://api answered 500: ${text}`,
    ]),
  ];
  for (const message of messages) {
    assertEquals(withAdviceByPhrase(message), message);
    assertEquals(explained({ code: "UNKNOWN", message }).nextStep, undefined);
  }
});

Deno.test("a refused connection to a service has a next step, but not one within the service", () => {
  const text = "connect ECONNREFUSED 127.0.0.1:1";
  const unsent = new UnansweredError("unsent", Code.Unavailable, text, {});
  assertEquals(explained(failureOf(unsent)).nextStep, advice.refused.text);
  const answered = new ConveyorError(Code.Unavailable, text);
  assertEquals(explained(failureOf(answered)).nextStep, undefined);
});
