import { assertEquals } from "@std/assert";
import { saslprep } from "../../../../../lib/connectors/postgres/login/saslprep.ts";

Deno.test("saslprep() maps and normalizes a password", () => {
  const passwords = [
    "I\u00adX",
    "\u2168",
    "a\u00a0b",
    "e\u0301",
    "\u0627\u00a0\u0628",
  ];
  assertEquals(passwords.map(saslprep), [
    "IX",
    "IX",
    "a b",
    "\u00e9",
    "\u0627 \u0628",
  ]);
});

Deno.test("saslprep() keeps a password that the RFC forbids", () => {
  for (
    const password of [
      "\u00ad",
      "\ufb01\u0007",
      "\u1d43",
      "\u0627\u00b9",
      "\u0627\ufb01\u0628",
    ]
  ) {
    assertEquals(saslprep(password), password);
  }
});
