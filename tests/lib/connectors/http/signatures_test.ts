/** The vendors' libraries are on the other side in tests/integration/http/signatures_test.ts. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  httpSink,
  httpSource,
} from "../../../../lib/connectors/http/definition.ts";
import { Signatures } from "../../../../lib/connectors/http/signatures.ts";
import { Faults } from "../../../../lib/core/topology/faults.ts";
import { bytesOf, optionsOf } from "../../../fixtures/drivers/direct_stage.ts";

const listen = "127.0.0.1:1", url = "https://example.com";
const nowMs = 1_800_000_000_999;
/** No UTF-8, so a check of the decoded text would take other bodies too. */
const body = Uint8Array.of(0xff, 0x00, 0xfe);
const timed = ["stripe", "slack", "standard"];

const signaturesOf = (signature: object) =>
  new Signatures(optionsOf(httpSource, { listen, signature }).signature!);

function outcome(by: Signatures, sent: HeadersInit, bytes = body): string {
  const verdict = by.check(new Headers(sent), bytes, nowMs);
  return verdict.kind === "refused" ? verdict.reason : verdict.kind;
}

Deno.test("Signatures takes each of its keys, and refuses another key, body or header", () => {
  for (
    const kind of [{ header: "X-Mac" }, ...timed.map((scheme) => ({ scheme }))]
  ) {
    const source = signaturesOf({
      ...kind,
      secret: "AAAB",
      other_secrets: ["BBBB"],
    });
    const signed = (secret: string) =>
      signaturesOf({ ...kind, secret }).sign("id", body, nowMs);
    const good = signed("AAAB");
    assertEquals(outcome(source, good), "valid");
    assertEquals(outcome(source, signed("BBBB")), "valid");
    assertMatch(outcome(source, signed("CCCC")), /missing or wrong/);
    assertMatch(outcome(source, good, body.with(0, 0xfe)), /missing or wrong/);
    for (const [name, value] of Object.entries(good)) {
      for (
        const changed of ["", value.slice(0, -1), `${value}0`, `é${value}`]
      ) {
        assertMatch(outcome(source, { ...good, [name]: changed }), /or wrong/);
      }
    }
  }
});

Deno.test("Signatures refuses a time that is further than max_age in either direction", () => {
  for (const scheme of timed) {
    const at = (age: number, more = {}) => {
      const source = signaturesOf({ scheme, secret: "AAAB", ...more });
      return outcome(source, source.sign("id", body, nowMs - 1_000 * age));
    };
    assertEquals([at(300), at(-300)], ["valid", "valid"]);
    assertMatch(at(301), /301 s old, and "max_age" is 300 s/);
    assertMatch(at(-301), /301 s in the future/);
    assertEquals(at(3_600, { max_age: "1h" }), "valid");
    assertMatch(at(NaN), /missing or wrong/);
  }
});

Deno.test("Signatures finds the id of a message, and Slack's challenge", () => {
  const verdictOf = (scheme: string, text: string) => {
    const source = signaturesOf({ scheme, secret: "AAAB" });
    const headers = new Headers(source.sign("msg", bytesOf(text), nowMs));
    return Object.values(source.check(headers, bytesOf(text), nowMs))
      .map((value) => Object(value).text ?? value).join();
  };
  const challenge = '{"type":"url_verification","challenge":"c"}';
  assertEquals(
    [
      verdictOf("standard", challenge),
      verdictOf("stripe", '{"id":"evt"}'),
      verdictOf("stripe", "null"),
      verdictOf("slack", '{"event_id":"Ev","challenge":"c"}'),
      verdictOf("slack", "command=a"),
      verdictOf("slack", challenge),
    ],
    ["valid,msg", "valid,evt", "valid,", "valid,Ev", "valid,", "challenge,c"],
  );
});

Deno.test("http refuses a signature whose options do not fit, and shows no secret", () => {
  const secret = "not base64!";
  for (
    const [words, signature, sink] of [
      [/needs "header"/, { secret }],
      [/signs no time/, { secret, header: "a", max_age: "1m" }],
      [/its own headers/, { secret, scheme: "stripe", header: "a" }],
      [/not base64:/, { secret, scheme: "standard" }],
      [/not base64:/, { secret: "whsec_", scheme: "standard" }],
      [/must be a list/, { secret, scheme: "slack", other_secrets: secret }],
      [/is missing/, { secret, header: "a" }, {}],
      [/one signature/, { secret, scheme: "slack", other_secrets: ["a"] }, {}],
    ] as [RegExp, object, object?][]
  ) {
    const faults = new Faults();
    if (sink) httpSink.options.read({ url, signature, ...sink }, "", faults);
    else httpSource.options.read({ listen, signature }, "", faults);
    const { description } = faults.list()[0]!;
    assertMatch(description, words);
    assert(!description.includes(secret));
  }
});
