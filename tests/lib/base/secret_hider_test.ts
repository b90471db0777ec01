import { Buffer } from "node:buffer";
import { assertEquals, assertMatch } from "@std/assert";
import { quote } from "../../../lib/base/errors.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { secretHider } from "../../../lib/base/secret_hider.ts";

Deno.test("secretHider() finds a secret in each of its spellings", () => {
  const long = "t.k+n/".repeat(20);
  const hide = secretHider(
    new Map([
      ["<url>", "postgres://u:pa55@db/x"],
      ["<long>", long],
      ["<none>", ""],
    ]),
  );
  assertEquals(
    [
      "at postgres://u:pa55@db/x",
      "bad pa55",
      quote(long),
      encodeURIComponent(long),
      "plain",
    ].map(hide),
    ["at <url>", "bad <url>", '"<long>…"', "<long>", "plain"],
  );
});

Deno.test("secretHider() hides the password of a URL as the server gets it", () => {
  for (const secret of ["redis://me:p%40ss@127.0.0.1", "p%40ss"]) {
    const hide = secretHider(
      new Map([["${env:A}", secret], ["${env:B}", "5%"]]),
    );
    assertEquals(
      hide("unknown command AUTH p@ss"),
      "unknown command AUTH ${env:A}",
    );
  }
});

Deno.test("secretHider() does not hide a default", () => {
  const hide = secretHider([["${env:A:-db}", "db"], ["${env:B:-db}", "s3"]]);
  assertEquals(hide("db s3"), "db ${env:B:-db}");
});

Deno.test("secretHider() hides random secrets behind two encodings in a row", () => {
  const encodings: readonly ((text: string) => string)[] = [
    (text) => text,
    encodeURIComponent,
    (text) => new URLSearchParams({ "": text }).toString().slice(1),
    (text) => JSON.stringify(text).slice(1, -1).replaceAll("/", "\\/"),
    (text) => text.replace(/\W/g, (each) => `&#${each.charCodeAt(0)};`),
  ];
  const outer: typeof encodings = [
    ...encodings,
    ...["", "u:", "us:", "use:"].flatMap((user) =>
      (["base64", "base64url", "hex"] as const).map((name) => (text: string) =>
        Buffer.from(user + text).toString(name)
      )
    ),
    (text) => encodeURIComponent(Buffer.from(text).toString("base64")),
  ];
  const random = seededRandom(1), letters = `abcXYZ019 /+"'<?>~é€`;
  const pick = () => letters[Math.floor(random() * letters.length)];
  for (let length = 4; length < 40; length += 3) {
    const secret = `k${Array.from({ length }, pick).join("")}k`;
    const hide = secretHider([["<s>", secret]]);
    for (const first of encodings) {
      for (const second of outer) {
        const message = `refused (${second(first(secret))})`;
        assertEquals(hide(message), "refused (<s>)", `${secret} in ${message}`);
      }
    }
  }
});

Deno.test("secretHider() hides a short password in a login, and no other word", () => {
  const hide = secretHider([["<s>", "q7"]]);
  assertEquals(hide(`Basic ${btoa("me:q7")}`), "Basic <s>");
  assertEquals(hide(btoa("seq77")), btoa("seq77"));
});

Deno.test("secretHider() hides a secret that is cut short", () => {
  const secret = "correcthorse/batterystaple";
  const hide = secretHider([["<s>", secret]]);
  for (const mark of ["...", "…", "****", "%2…"]) {
    assertMatch(hide(`bad correcthorse${mark}`), /^bad <s>/);
  }
  assertEquals(hide(`bad ${secret.slice(0, 18)}`), "bad <s>");
  assertEquals(hide(`bad ${btoa(secret).slice(0, 13)}`), "bad <s>");
  assertEquals(hide("correct it"), "correct it");
});

Deno.test("secretHider() leaves the server of a URL, and the references that it has put in", () => {
  const hide = secretHider([
    ["${env:HOOK}", "https://hooks.example.com/services/abcdef"],
    ["${env:STAGE}", "env"],
  ]);
  const hidden = hide("https://hooks.example.com answered: /services/abcdef");
  assertEquals(hidden, "https://hooks.example.com answered: ${env:HOOK}");
  assertEquals(hide('"http://proxy/services/abcdef"'), '"http://proxy/…"');
  assertEquals(hide(hidden), hidden);
});
