import { assertEquals } from "@std/assert";
import { httpSink } from "../../../../../lib/connectors/http/definition.ts";
import {
  hiddenOptions,
  hiddenSecret,
  hiddenUrl,
} from "../../../../../lib/connectors/shared/secrets/hidden_texts.ts";

Deno.test("hiddenUrl() hides the login and the query, and keeps the server and references", () => {
  for (
    const [url, shown = url] of [
      ["postgres://db:5432/shop_of_the_year_2027"],
      [
        "postgres://app:s3@db/shop?password=s3",
        "postgres://app:***@db/shop?***",
      ],
      ["postgres://app:s/3@s3@a,b/shop", "postgres://app:***@a,b/shop"],
      ["postgres://app:s?3@db/shop", "postgres://***"],
      ["https://api:8/a?mail=a@b&key=s3", "https://***"],
      ["jdbc:mysql://db/shop?password=s3", "jdbc:mysql://db/shop?***"],
      ["redis://:s3@db", "redis://:***@db"],
      ["nats://s3@db:4222", "nats://***@db:4222"],
      ["app:s3@db:4222", "app:***@db:4222"],
      ["https://chat/hooks/T0a1b2c3d4e5", "https://chat/hooks/***"],
      ["postgres://${env:U}:${file:/a@b}@db/shop"],
      ["${env:BASE}/orders?key=s3", "${env:BASE}/orders?***"],
      ["${env:URL:-redis://:s3@db}", "${env:URL:-***}"],
    ]
  ) assertEquals(hiddenUrl(url), shown);
});

Deno.test("hiddenSecret() keeps only references, and the scheme before one", () => {
  for (
    const [text, shown = text] of [
      [""],
      ["Bearer s3", "***"],
      ["Bearer ${env:TOKEN}"],
      ["s3\0${env:A}s3", "***${env:A}***"],
    ]
  ) assertEquals(hiddenSecret(text), shown);
});

Deno.test("hiddenOptions() follows the schema, and hides what it does not know", () => {
  const given = {
    url: "https://api/orders?s3",
    headers: { Key: "s3" },
    signature: { scheme: "hmac", secret: 1234, other_secrets: ["s3"] },
    oauth: { client_id: "shop", parameters: { password: "s3" } },
    concurrency: 4,
    later: { pin: 7 },
  };
  assertEquals(hiddenOptions(given, httpSink.options.type), {
    url: "https://api/orders?***",
    headers: { Key: "***" },
    signature: { scheme: "hmac", secret: "***", other_secrets: ["***"] },
    oauth: { client_id: "shop", parameters: { password: "***" } },
    concurrency: 4,
    later: { pin: "***" },
  });
});
