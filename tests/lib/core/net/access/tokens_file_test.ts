import { assert, assertEquals, assertThrows } from "@std/assert";
import { ConveyorError } from "../../../../../lib/base/errors.ts";
import {
  newToken,
  parseTokensFile,
  tokenKey,
  tokenLine,
} from "../../../../../lib/core/net/access/tokens_file.ts";

/** The output of `printf abc | sha256sum`. */
const abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

Deno.test("parseTokensFile() reads tokens and certificate names, and skips comments", () => {
  const token = newToken();
  const text =
    `# callers\r\n\n  viewer\tsha256:${abc.toUpperCase()} # old\r\n` +
    tokenLine(token, { role: "operator", name: "Ada L" }) +
    "node cert:Router One";
  assertEquals(
    [...parseTokensFile("tokens", text)],
    [
      [tokenKey("abc"), { role: "viewer", name: "line 3" }],
      [tokenKey(token), { role: "operator", name: "Ada L" }],
      ["cert:Router One", { role: "node", name: "Router One" }],
    ],
  );
});

Deno.test("parseTokensFile() names a bad line and never quotes it", () => {
  for (
    const [line, rule] of [
      ["s3cret", "must begin with a role"],
      ["operator s3cret", "must have sha256:"],
      [`operator sha256:${abc}0`, "must have sha256:"],
      ["operator cert:", "must have sha256:"],
      [`operator sha256:${abc}`, "repeats"],
    ]
  ) {
    const { message } = assertThrows(
      () => parseTokensFile("tokens", `viewer sha256:${abc}\n${line}`),
      ConveyorError,
      `"tokens": line 2 ${rule}`,
    );
    assert(!message.includes("s3cret"));
  }
});

Deno.test("parseTokensFile() reads the patterns in the first word, and limits each sidecar", () => {
  const only = (first: string) =>
    parseTokensFile("tokens", `${first} sha256:${abc} a`).get(tokenKey("abc"))!
      .only?.toString();
  assertEquals(
    ["source:shop-*,urn:carts", "sidecar", "source"].map(only),
    ["shop-*,urn:carts", "*", undefined],
  );
});

Deno.test("parseTokensFile() refuses a bad pattern with its place and the rule", () => {
  for (
    const [first, rule] of [
      ["source:", "pattern 1 must not be empty"],
      ["source:a, b", "pattern 2 must not be empty"],
      ["source:a,*-s3cret", 'pattern 2 may have "*" only at its end'],
      ["source:'s3cret'", "pattern 1 must be a name or a prefix"],
      ["node:a*", "the role node cannot be limited"],
    ]
  ) {
    const { message } = assertThrows(
      () => parseTokensFile("tokens", `\n${first} sha256:${abc}`),
      ConveyorError,
      `"tokens": line 2: ${rule}`,
    );
    assert(!message.includes("s3cret"));
  }
});
