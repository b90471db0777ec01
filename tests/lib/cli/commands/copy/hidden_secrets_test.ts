import { assertEquals } from "@std/assert";
import { HiddenSecrets } from "../../../../../lib/cli/commands/copy/hidden_secrets.ts";

Deno.test("each secret gets a variable, and no variable is overwritten", () => {
  const known = "postgres://ada:a/b@host/shop";
  const secrets = new HiddenSecrets({ PG_URL: known, TO_URL: "other" });
  const hidden = secrets.hide({
    url: known,
    other: "postgres://host/shop?password=x",
    path: "https://host/a.csv?sig=x",
    sasl: { username: "ada", password: "x" },
  }, "TO");
  assertEquals(hidden, {
    url: "${env:PG_URL}",
    other: "${env:TO_URL_2}",
    path: "${env:TO_URL_2_2}",
    sasl: { username: "ada", password: "${env:TO_PASSWORD}" },
  });
  assertEquals(secrets.added.get("TO_PASSWORD"), "x");
});

Deno.test("options without a secret stay readable", () => {
  const options = {
    url: "postgres://ada@host:5432/shop?sslmode=require",
    path: "https://host/a.csv",
    secret_access_key: "${env:KEY}",
    types: { password: "text" },
  };
  assertEquals(new HiddenSecrets({}).hide(options, "FROM"), options);
});

Deno.test("a header of any name can be a secret", () => {
  const headers = { "X-Auth": "abc", Accept: "text/csv" };
  assertEquals(new HiddenSecrets({}).hide({ headers }, "FROM"), {
    headers: { "X-Auth": "${env:FROM_X_AUTH}", Accept: "text/csv" },
  });
});

Deno.test("a URL with a reference, or with added parameters, shows no password", () => {
  const typed = "postgres://ada:x@host/shop";
  const secrets = new HiddenSecrets({ PG_URL: typed }, [typed, "postgres://"]);
  const urls = {
    [`${typed}?sslmode=require`]: "${env:PG_URL}?sslmode=require",
    "postgres://?password=y": "postgres://?password=${env:TO_ENCODED_PASSWORD}",
    "mysql://${env:U}:y@host":
      "mysql://${env:U}:${env:TO_ENCODED_PASSWORD}@host",
    "mysql://ada:a/b@${env:H}":
      "mysql://ada:${env:TO_ENCODED_PASSWORD_2}@${env:H}",
    "mysql://ada:${file:/run/key}@host": "mysql://ada:${file:/run/key}@host",
  };
  for (const [url, hidden] of Object.entries(urls)) {
    assertEquals(secrets.hide({ url }, "TO"), { url: hidden });
  }
});
