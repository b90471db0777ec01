import { assertEquals } from "@std/assert";
import {
  hasHiddenSecret,
  withoutSecrets,
} from "../../../../lib/pipelines/plan/hidden_secrets.ts";

const connector = (name: string, options: object) => ({
  name,
  options: JSON.stringify(options),
});

const pipelineWith = (secret: string) => ({
  stages: [
    { connector: connector("redis", { url: `redis://:${secret}@db` }) },
    { connector: connector("later", { any: secret }) },
    { address: { url: "http://a:1", token: secret, tls: { key: secret } } },
    { function: { code: "(r) => r", secrets: { key: secret } } },
    { source: "shop" },
  ],
  buffer: connector("jetstream", { token: secret }),
  deadLetter: { connector: connector("http", { headers: { key: secret } }) },
});

Deno.test("withoutSecrets() hides the secrets of each part of a pipeline, and keeps references", () => {
  assertEquals(withoutSecrets(pipelineWith("s3")), pipelineWith("***"));
  const referring = pipelineWith("${env:KEY}");
  assertEquals(withoutSecrets(referring), referring);
});

Deno.test("hasHiddenSecret() finds the mark only in the place of a secret", () => {
  const { stages } = pipelineWith("***");
  assertEquals(stages.slice(0, 3).map(hasHiddenSecret), [true, true, true]);
  const masking = { url: "postgres://a:s3@db", query: "select '***' as card" };
  assertEquals(
    hasHiddenSecret({ connector: connector("postgres", masking) }),
    false,
  );
});
