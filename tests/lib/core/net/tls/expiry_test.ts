import { assertEquals } from "@std/assert";
import { warnOfExpiries } from "../../../../../lib/core/net/tls/expiry.ts";

Deno.test("warnOfExpiries() warns from two weeks before the end", () => {
  const lines: string[] = [];
  warnOfExpiries(
    [-1, 14, 15].map((days) => ({ use: `${days}`, atMs: days * 86_400_000 })),
    0,
    (message, fields) => lines.push(`${fields?.use} ${message}`),
  );
  assertEquals(lines, [
    "-1 Certificate expired",
    "14 Certificate expires soon",
  ]);
});
