import { assertEquals } from "@std/assert";
import { optionsFor } from "../../../../lib/core/net/options_for.ts";

Deno.test("optionsFor() includes TLS only for an encrypted address", () => {
  const options = { connectTimeoutMs: 5, tls: { ca: "authorities" } };
  assertEquals(optionsFor("https://a:1", options), options);
  for (const url of ["http://a:1", "unix:/run/a"]) {
    assertEquals(optionsFor(url, options), { connectTimeoutMs: 5 });
  }
});
