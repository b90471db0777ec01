import { assert, assertEquals } from "@std/assert";
import { HiddenSecrets } from "../../../../../lib/cli/commands/copy/hidden_secrets.ts";
import { connectors } from "../../../../../lib/connectors/connectors.ts";
import type { OptionType } from "../../../../../lib/connectors/shared/contract/option.ts";
import { withSecrets } from "../../../../../lib/connectors/shared/secrets/secret_references.ts";

Deno.test("each secret gets a variable, and no variable is overwritten", () => {
  const known = "postgres://ada:a/b@host/shop";
  const secrets = new HiddenSecrets({ PG_URL: known, TO_URL: "other" });
  const hide = (name: string, options: Record<string, unknown>) =>
    secrets.hide({ name, options }, "sink");
  assertEquals([
    hide("postgres", { url: known }),
    hide("postgres", { url: "postgres://host/shop?password=x" }),
    hide("http", { url: "https://host/a.csv?sig=x" }),
    hide("kafka", { sasl: { username: "ada", password: "x" } }),
  ], [
    { url: "${env:PG_URL}" },
    { url: "${env:TO_URL_2}" },
    { url: "${env:TO_URL_2_2}" },
    { sasl: { username: "ada", password: "${env:TO_PASSWORD}" } },
  ]);
  assertEquals(secrets.added.get("TO_PASSWORD"), "x");
});

Deno.test("options without a secret stay readable", () => {
  for (
    const [name, options] of [
      ["postgres", { url: "postgres://ada@host:5432/shop?sslmode=require" }],
      ["postgres", { url: "postgres://host/shop?currentSchema=a&sslkey=/k" }],
      ["postgres", { url: "${env:URL:-postgres://ada:x@host?password=y}" }],
      ["mysql", { url: "mysql://ada@host/shop?ssl-mode=required" }],
      ["file", { path: "https://host/a.csv", types: { password: "text" } }],
      ["file", { path: "ada:1@home/why?.csv" }],
      ["s3", { secret_access_key: "${env:KEY}", session_token: undefined }],
    ] as const
  ) {
    const secrets = new HiddenSecrets({});
    assertEquals(secrets.hide({ name, options }, "source"), options);
  }
});

Deno.test("a header of any name is a secret", () => {
  const options = { headers: { "X-Auth": "abc", "Key-Version": "def" } };
  assertEquals(
    new HiddenSecrets({}).hide({ name: "file", options }, "source"),
    {
      headers: {
        "X-Auth": "${env:FROM_X_AUTH}",
        "Key-Version": "${env:FROM_KEY_VERSION}",
      },
    },
  );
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
    const stage = { name: url.split(":")[0]!, options: { url } };
    assertEquals(secrets.hide(stage, "sink"), { url: hidden });
  }
});

/** Asserts that the options lose the text "s3cret", and that the variables bring it back. */
function assertMoved(
  name: string,
  options: Record<string, unknown>,
  role: "source" | "sink" = "source",
): void {
  const secrets = new HiddenSecrets({});
  const hidden = JSON.stringify(secrets.hide({ name, options }, role));
  assert(!hidden.includes("s3cret"), `${name}: ${hidden}`);
  const values = secrets.added.entries()
    .map(([name, value]) => [`\${env:${name}}`, value] as const);
  assertEquals(withSecrets(hidden, new Map(values)), options);
}

Deno.test("the mark of an address says which parameters are secret", () => {
  for (
    const url of [
      "postgres://host/shop?pass%77ord=s3cret",
      "postgres://host/shop?app.jwt=s3cret",
      "postgres://host/shop?options=-c%20app.jwt%3Ds3cret",
      "${env:URL}?sslmode=require&sslpassword=s3cret",
    ]
  ) assertMoved("postgres", { url });
  assertMoved("mysql", { url: "mysql://host/shop?Pass-Word=s3cret" });
  for (
    const path of [
      "https://s3cret@host/a.csv",
      "https://host/a.csv?s3cret",
      "https://host/${env:DAY}.csv?a=s3cret&b=${env:B}&c=s3cret&d=1",
      "${env:BASE}/a.csv?k=s3cret",
    ]
  ) assertMoved("file", { path });
});

Deno.test("the settings of ClickHouse and the extensions of Kafka are secrets", () => {
  assertMoved("clickhouse", { settings: { SQL_key: "s3cret" } }, "sink");
  assertMoved("kafka", { oauth_extensions: { pool: "s3cret" } }, "sink");
});

/** Options with "s3cret" in each place that has a mark. */
function markedIn(type: OptionType, isSecret = false): unknown {
  if (type.kind === "list") return [markedIn(type.item, isSecret)];
  if (type.kind === "mapping") return { a: markedIn(type.item, isSecret) };
  if (type.kind !== "group") {
    return isSecret ? "s3cret" : type.address ? "x://a:s3cret@b" : "plain";
  }
  return Object.fromEntries(
    Object.entries(type.fields)
      .map(([name, field]) => [name, markedIn(field.type, field.secret)]),
  );
}

Deno.test("each marked option of each connector gets a variable", () => {
  for (const connector of connectors) {
    for (const role of ["source", "sink"] as const) {
      const type = connector[role]?.options.type;
      if (type === undefined) continue;
      const options = markedIn(type) as Record<string, unknown>;
      assertMoved(connector.name, options, role);
    }
  }
});
