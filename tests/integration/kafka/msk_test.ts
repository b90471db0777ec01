/** `msk_iam` with roles, against mocks of the broker and of the endpoints for credentials. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { kafkaSource } from "../../../lib/connectors/kafka/definition.ts";
import { driver } from "../../../lib/connectors/kafka/source.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { openReader } from "../../fixtures/drivers/open_reader.ts";
import { MockRoles } from "../../fixtures/mocks/aws_roles.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { MockMsk } from "./mock_msk.ts";

function optionsFor({ address, tls, region }: MockMsk, role: object) {
  const msk_iam = { region, ...role };
  return { brokers: [address], topics: ["*"], tls, msk_iam };
}

function rolesOf({ webIdentity, container }: MockRoles) {
  return [{ web_identity: webIdentity }, { container_credentials: container }];
}

for (const [at, name] of ["web_identity", "container_credentials"].entries()) {
  Deno.test(`kafka logs in to MSK with ${name}, and renews the keys`, async () => {
    await using roles = new MockRoles();
    await using msk = new MockMsk();
    const given = optionsFor(msk, rolesOf(roles)[at]!);
    await using reader = await openReader(
      driver,
      optionsOf(kafkaSource, given),
    );
    const ask = async () => await reader.partitions!();

    roles.fault = () => new Response("", { status: 503 });
    assertMatch(
      (await rejection(ask(), Code.Unavailable)).message,
      RegExp(name),
    );
    roles.fault = undefined;
    msk.refusal = (id, token) => id === "id2" && `Session too short: ${token}`;
    const { message } = await rejection(ask(), Code.FailedPrecondition);
    assertMatch(message, /Session too short: … /);

    roles.lifetimeMs = 2_000;
    msk.sessionMs = 100;
    await ask();
    assertEquals(msk.logins, ["id3"]);
    Deno.writeTextFileSync(roles.tokenFile, "second-token");
    await until(async () => await ask() === 1 && msk.logins.at(-1) !== "id3");
    assertEquals(roles.tokens.slice(2), ["first-token", "second-token"]);
  });
}

Deno.test("kafka uses a role only if the operator grants its host and its token", async () => {
  await using roles = new MockRoles();
  await using other = new MockRoles();
  await using msk = new MockMsk();
  await using router = await HostedRouter.start({
    args: [
      `--connector-hosts=${msk.address},${new URL(roles.url).host}`,
      `--connector-dirs=${roles.folder}`,
    ],
  });
  const apply = (role: object) =>
    router.tryApply(JSON.stringify({
      id: "p",
      stages: [
        { id: "in", connector: { kafka: optionsFor(msk, role) } },
        { id: "out", connector: "log" },
      ],
      edges: ["in -> out"],
    }));
  const withFiles = [
    [other, roles, "hosts", new URL(other.url).host],
    [roles, other, "dirs", other.tokenFile],
  ] as const;
  for (const [server, { tokenFile }, grant, entry] of withFiles) {
    const { webIdentity, container } = server;
    const says = new RegExp(
      `--connector-${grant}=\\S+,${RegExp.escape(entry)}`,
    );
    const file = { token_file: tokenFile };
    for (
      const role of [
        { web_identity: { ...webIdentity, ...file } },
        { container_credentials: { ...container, ...file } },
      ]
    ) assertMatch((await apply(role)).stderr, says);
  }
  assertEquals([roles.tokens, other.tokens, msk.logins], [[], [], []]);
  for (const role of rolesOf(roles)) {
    const { code, stderr } = await apply(role);
    assertEquals(code, 0, stderr);
  }
  assertEquals(msk.logins, ["id1", "id2"]);
});
