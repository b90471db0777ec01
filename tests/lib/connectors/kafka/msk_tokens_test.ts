/** Another implementation of Signature Version 4 must give the same signature. */
import { Buffer } from "node:buffer";
import { assertEquals } from "@std/assert";
import { AwsV4Signer } from "aws4fetch";
import { kafkaSource } from "../../../../lib/connectors/kafka/definition.ts";
import { mskTokens } from "../../../../lib/connectors/kafka/msk_tokens.ts";
import { optionsOf, stageOf } from "../../../fixtures/drivers/direct_stage.ts";

Deno.test("mskTokens() signs the URL that asks MSK to connect", async () => {
  for (const session_token of [undefined, "a+b/c=(d)*"]) {
    const region = "eu-west-1";
    const { msk_iam } = optionsOf(kafkaSource, {
      brokers: ["127.0.0.1:1"],
      topic: "t",
      tls: {},
      msk_iam: {
        region,
        access_key_id: "id",
        secret_access_key: "key",
        session_token,
      },
    });
    const { value } = await mskTokens(msk_iam!, stageOf()).get();
    const ours = new URL(Buffer.from(value, "base64url").toString());
    const { url } = await new AwsV4Signer({
      url:
        `https://kafka.${region}.amazonaws.com/?Action=kafka-cluster:Connect&X-Amz-Expires=900`,
      accessKeyId: "id",
      secretAccessKey: "key",
      ...session_token && { sessionToken: session_token },
      service: "kafka-cluster",
      region,
      datetime: ours.searchParams.get("X-Amz-Date")!,
      signQuery: true,
    }).sign();
    assertEquals(
      [ours.origin, Object.fromEntries(ours.searchParams)],
      [url.origin, {
        ...Object.fromEntries(url.searchParams),
        "User-Agent": "conveyor",
      }],
    );
  }
});
