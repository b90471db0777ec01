/** The tokens of Amazon MSK. A token is a URL that asks to connect, signed with AWS Signature Version 4. */
import { Buffer } from "node:buffer";
import { createHash, createHmac } from "node:crypto";
import { systemClock } from "../../base/clock.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import { AwsCredentials } from "../shared/login/aws_credentials.ts";
import {
  type AwsKeys,
  type AwsLogin,
  escaped,
} from "../shared/login/aws_options.ts";
import type { Tokens } from "./definition.ts";

const algorithm = "AWS4-HMAC-SHA256";

export function mskTokens(login: AwsLogin, stage: StageContext): Tokens {
  const credentials = new AwsCredentials(login, stage);
  return {
    get: async () => ({
      value: mskToken(
        await credentials.get(),
        login.region,
        systemClock.nowMs(),
      ),
    }),
    refused: () => credentials.forget(),
  };
}

function mskToken(keys: AwsKeys, region: string, nowMs: number): string {
  const host = `kafka.${region}.amazonaws.com`;
  const time = new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, "");
  const scope = [time.slice(0, 8), region, "kafka-cluster", "aws4_request"];
  // The signature needs the names in this order.
  const query = Object.entries({
    Action: "kafka-cluster:Connect",
    "X-Amz-Algorithm": algorithm,
    "X-Amz-Credential": [keys.accessKeyId, ...scope].join("/"),
    "X-Amz-Date": time,
    "X-Amz-Expires": "900",
    ...keys.sessionToken && { "X-Amz-Security-Token": keys.sessionToken },
    "X-Amz-SignedHeaders": "host",
  }).map(([name, value]) => `${name}=${escaped(value)}`).join("&");
  const request = ["GET", "/", query, `host:${host}`, "", "host", hashOf("")];
  const signed = [algorithm, time, scope.join("/"), hashOf(request.join("\n"))];
  const signature = [...scope, signed.join("\n")].reduce<Buffer>(
    (key, text) => createHmac("sha256", key).update(text).digest(),
    Buffer.from(`AWS4${keys.secretAccessKey}`),
  ).toString("hex");
  return Buffer.from(
    `https://${host}/?${query}&X-Amz-Signature=${signature}&User-Agent=conveyor`,
  ).toString("base64url");
}

function hashOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
