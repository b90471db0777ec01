/** The credentials of roles, against a mock on loopback. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { s3Sink } from "../../../../../lib/connectors/s3/definition.ts";
import { AwsCredentials } from "../../../../../lib/connectors/shared/login/aws_credentials.ts";
import { Faults } from "../../../../../lib/core/topology/faults.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import {
  optionsOf,
  stageOf,
} from "../../../../fixtures/drivers/direct_stage.ts";
import { MockRoles } from "../../../../fixtures/mocks/aws_roles.ts";

for (const way of ["web_identity", "container_credentials"]) {
  Deno.test(`AwsCredentials with ${way}`, async ({ step }) => {
    await using roles = new MockRoles();
    let minutes = 0;
    const nowMs = roles.nowMs = () => 1e12 + minutes * 60_000;
    const stage = { ...stageOf("a pipeline/é"), dirs: [roles.folder] };
    const credentials = new AwsCredentials(
      optionsOf(s3Sink, {
        bucket: "shop",
        [way]: way === "web_identity" ? roles.webIdentity : roles.container,
      }),
      stage,
      { nowMs, monotonicMs: nowMs },
    );
    const id = async () => (await credentials.get()).accessKeyId;
    const failure = async (code: Code) =>
      (await rejection(credentials.get(), code)).message;

    await step("asks once for calls at the same time", async () => {
      assertEquals(await Promise.all([id(), id()]), ["id1", "id1"]);
      assertEquals<object>(await credentials.get(), {
        accessKeyId: "id1",
        secretAccessKey: "secret1",
        sessionToken: "session1",
        expiresMs: nowMs() + roles.lifetimeMs,
      });
    });

    await step("renews before the end, with the rotated token", async () => {
      Deno.writeTextFileSync(roles.tokenFile, "a+b=&c");
      minutes = 54;
      assertEquals(await id(), "id1");
      minutes = 56;
      assertEquals(await id(), "id2");
      assertEquals(roles.tokens, ["first-token", "a+b=&c"]);
    });

    await step("uses the old keys in an outage until they end", async () => {
      roles.fault = () => new Response(null, { status: 503 });
      minutes += 59;
      assertEquals([await id(), await id()], ["id2", "id2"]);
      assertEquals([roles.tokens.length, stage.logged.length], [3, 1]);
      minutes += 1;
      assertMatch(await failure(Code.Unavailable), new RegExp(`${way}.*503`));
    });

    await step("blames no record, and shows no secret", async () => {
      for (const status of [400, 403, 413]) {
        roles.fault = (token) => new Response(`bad ${token}`, { status });
        assertMatch(await failure(Code.FailedPrecondition), /bad TOKEN$/);
      }
      roles.fault = () =>
        new Response("<Code>Throttling</Code>", { status: 400 });
      await failure(Code.Unavailable);
      roles.fault = () => Response.json({ SecretAccessKey: "hidden" });
      assertMatch(await failure(Code.FailedPrecondition), /200: no complete/);
      roles.fault = undefined;
      roles.lifetimeMs = -1;
      assertMatch(await failure(Code.Unavailable), /expired.*clock/);
    });

    await step("sends no file that is not granted, or no token", async () => {
      const { length } = roles.tokens;
      Deno.writeTextFileSync(roles.tokenFile, "two\nlines");
      assertMatch(await failure(Code.FailedPrecondition), /one line/);
      stage.dirs = [];
      assertMatch(await failure(Code.FailedPrecondition), /connector-dirs/);
      assertEquals(roles.tokens.length, length);
    });
  });
}

Deno.test("a role needs the grants of its host and its token", () => {
  const web_identity = { role_arn: "a", token_file: "/run/token" };
  assertEquals(
    s3Sink.facts(optionsOf(s3Sink, { bucket: "shop", web_identity }), stageOf())
      .uses,
    {
      hosts: [
        "shop.s3.us-east-1.amazonaws.com:443",
        "sts.us-east-1.amazonaws.com:443",
      ],
      paths: ["/run/token"],
    },
  );
});

Deno.test("the options have exactly one way to log in to AWS", () => {
  const container_credentials = { url: "http://127.0.0.1:1" };
  for (
    const [given, rule] of [
      [{}, /one of .* found none/],
      [{ access_key_id: "a" }, /needs "secret_access_key"/],
      [{ access_key_id: "a", container_credentials }, /found "acc.* and "/],
      [{ session_token: "a", container_credentials }, /needs "access_key_id"/],
    ] as const
  ) {
    const faults = new Faults();
    s3Sink.options.read({ bucket: "shop", ...given }, "s3", faults);
    assertMatch(faults.list()[0]!.description, rule);
  }
});
