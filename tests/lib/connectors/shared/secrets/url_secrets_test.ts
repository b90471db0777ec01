import { assertEquals } from "@std/assert";
import {
  hasUrlSecret,
  replaceUrlSecrets,
} from "../../../../../lib/connectors/shared/secrets/url_secrets.ts";

const marked = { isSecretParameter: (name: string) => name === "pin" };

Deno.test("replaceUrlSecrets() replaces the password and the marked parameters, and keeps references", () => {
  for (
    const [url, shown = url] of [
      ["db://ada@host:1/shop?mode=a"],
      ["db://ada:s3@host?mode=a&p%69n=s3", "db://ada:?@host?mode=a&p%69n=?"],
      ["db://${env:A:-a:b@c}:s3@${env:B}", "db://${env:A:-a:b@c}:?@${env:B}"],
      ["db://host?pin=${file:/a&b}"],
    ]
  ) assertEquals(replaceUrlSecrets(url, marked, () => "?"), shown);
});

Deno.test("replaceUrlSecrets() replaces the whole query if the mark names no parameters", () => {
  assertEquals(
    replaceUrlSecrets(
      "https://h/a&b?c=1&d&e=${env:E}&f",
      {},
      (it) => `<${it}>`,
    ),
    "https://h/a&b?<c=1&d>&e=${env:E}&<f>",
  );
});

Deno.test("hasUrlSecret() counts a user without a password only in a web address", () => {
  assertEquals(hasUrlSecret("https://token@host/a", {}), true);
  assertEquals(hasUrlSecret("db://ada@host/a?mode=a", marked), false);
});
