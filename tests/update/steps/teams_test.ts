/** The changelog's steps for teams, on the tokens that the manual of 0.1.3 creates. */
import { Code, Sidecar } from "@conveyor/grpc";
import { configureLog } from "../../../lib/base/log.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { teamToken, teamTokens } from "../../fixtures/net/team_tokens.ts";
import { RouterSetup } from "../../fixtures/routers/router_setup.ts";

configureLog({ level: "ERROR" });

Deno.test("a sidecar with a name beyond its token starts once the token is wider", async () => {
  const tokens = (patterns) => tokensFor() + teamTokens("shop", patterns);
  await using setup = await RouterSetup.start({
    access: { tokens: tokens("shop-*"), nodeToken: tokenOf("node") },
  });
  const sidecar = () =>
    new Sidecar({
      sidecarId: "pod-7",
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      httpAddr: "",
      settings: { access: { nodeToken: teamToken("shop", "sidecar") } },
    });
  await rejection(sidecar().start(), Code.PermissionDenied);

  setup.router.renew({ tokens: tokens("shop-*,pod-*") });
  await using started = sidecar();
  await started.start();
});
