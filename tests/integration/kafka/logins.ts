/** OAUTHBEARER against the broker's validator of unsigned tokens, with token endpoints on loopback. */
import { Buffer } from "node:buffer";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { kafkaSource } from "../../../lib/connectors/kafka/definition.ts";
import { TopicClient } from "../../../lib/connectors/kafka/topic_client.ts";
import { OAuthTokens } from "../../../lib/connectors/shared/login/oauth_tokens.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { TokenServer } from "../../fixtures/mocks/token_server.ts";
import { until } from "../../fixtures/time/until.ts";
import type { KafkaServer } from "../../fixtures/servers/kafka.ts";
import { tlsFolder } from "../../fixtures/servers/server_program.ts";
import {
  checkSource,
  readerOf,
  readToEnd,
  sinkOf,
  type Situations,
} from "./trial.ts";

function jwt(sub: string, seconds: number): string {
  return [{ alg: "none" }, { sub, exp: Date.now() / 1_000 + seconds }]
    .map((part) =>
      `${Buffer.from(JSON.stringify(part)).toString("base64url")}.`
    )
    .join("");
}

function secure({ secureAddress }: KafkaServer, topic: string) {
  const ca = Deno.readTextFileSync(`${tlsFolder}/ca.pem`);
  return { brokers: [secureAddress], tls: { ca }, topic };
}

export const loginSituations: Situations = {
  "logs in with one OAuth token for all connections of a stage": async (
    server,
  ) => {
    await using issuer = new TokenServer();
    issuer.makeToken = () => jwt("ada", 3_600);
    await server.createTopic("tokens");
    const given = {
      ...secure(server, "tokens"),
      oauth: issuer.options,
      oauth_extensions: { logicalCluster: "lkc-1" },
    };
    await using sink = await sinkOf(server, given);
    assertEquals(await sink.write(["a"]), ["ok"]);
    await using reader = await readerOf(server, { ...given, group: "tokens" });
    assertEquals((await readToEnd(reader)).payloads, ["a"]);
    assertEquals(issuer.issued.length, 2);

    issuer.makeToken = () => jwt("ada", -3_600);
    const expired = await rejection(
      checkSource(server, given),
      Code.FailedPrecondition,
    );
    assertMatch(expired.message, /refuses the token with .*invalid_token/);
    issuer.answer = () => new Response("", { status: 503 });
    const down = await rejection(checkSource(server, given), Code.Unavailable);
    assertMatch(down.message, /Cannot get an OAuth token/);
  },

  "replaces a connection before its session ends, also as another user": async (
    server,
  ) => {
    await using issuer = new TokenServer();
    issuer.expiresIn = 0.001;
    issuer.makeToken = () => jwt("first", 1);
    const options = optionsOf(kafkaSource, {
      ...secure(server, "any"),
      oauth: issuer.options,
    });
    await using tokens = new OAuthTokens(options.oauth!);
    using client = new TopicClient({ ...options, tokens });
    const connect = () => client.connectionTo(server.secureAddress);
    let first: Awaited<ReturnType<typeof connect>> | undefined;
    // On a slow machine, a token of one second can expire on its way.
    await until(() =>
      connect().then((each) => Boolean(first = each), () => false)
    );
    issuer.makeToken = () => jwt("second", 3_600);
    await until(() => first!.isDue);
    assert(await connect() !== first);
    assertEquals((await client.topics([])).size, 0);
  },

  "gives the token of MSK to the broker": async (server) => {
    const msk_iam = {
      region: "eu-west-1",
      access_key_id: "id",
      secret_access_key: "key",
    };
    const { message } = await rejection(
      checkSource(server, { ...secure(server, "any"), msk_iam }),
      Code.FailedPrecondition,
    );
    assertMatch(message, /refuses the token/);
  },
};
