/**
 * Goal: an upgrade of the chart keeps the tokens and keys of release bbfb0e626, and the pods still get them. Method:
 * render the chart against the Secrets that the release wrote (see fixtures/releases/bbfb0e626/write.ts).
 */
import { assert, assertEquals } from "@std/assert";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { basename } from "node:path";
import {
  parseTokensFile,
  tokenKey,
} from "../../lib/core/net/access/tokens_file.ts";
import {
  mounted,
  render,
  type Secrets,
  variablesOf,
} from "../deploy/rendered_chart.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { helmMissing } from "../fixtures/servers/helm.ts";

const yearSeconds = 365 * 86_400;

/** The stored Secrets. The chart renews a certificate by its age, so `created` moves with the clock. */
function storedAt(cwd: string, ageSeconds: number): Secrets {
  const stored: Secrets = JSON.parse(
    Deno.readTextFileSync(`${cwd}/secrets.json`),
  );
  const { data } = stored["conveyor-certificates"]!;
  const created = atob(data.created!);
  assert(/^\d{10}$/.test(created), created);
  data.created = btoa(`${Math.floor(Date.now() / 1_000) - ageSeconds}`);
  return stored;
}

for (
  const [age, ageSeconds] of [["new", 0], ["old", 2 * yearSeconds]] as const
) {
  testOrSkip(
    helmMissing,
    `an upgrade of the chart keeps the ${age} Secrets of release bbfb0e626`,
    () =>
      inWritten(
        "bbfb0e626/chart",
        (cwd) =>
          Promise.try(checkUpgrade, storedAt(cwd, ageSeconds), age === "old"),
      ),
  );
}

function checkUpgrade(stored: Secrets, isRenewed: boolean): void {
  const values = { tokens: { sidecar: true } };
  const { secrets, router } = render(values, stored, ["--is-upgrade"]);
  for (const [name, { data }] of Object.entries(stored)) {
    assertEquals(secrets[name]?.data, data, name);
  }
  const textOf = (name: string, key: string): string =>
    atob(stored[`conveyor-${name}`]!.data[key]!);

  const { tokens, node } = mounted(router, "tokens", secrets);
  const grants = parseTokensFile("tokens", tokens!);
  assertEquals(node, textOf("tokens", "node"));
  for (
    const role of ["node", "operator", "service", "source", "viewer", "sidecar"]
  ) {
    const token = textOf(role === "sidecar" ? role : "tokens", role);
    assertEquals(grants.get(tokenKey(token))?.role, role);
  }

  const files = mounted(router, "tls", secrets);
  const own = new X509Certificate(files["tls.crt"]!);
  const authority = new X509Certificate(textOf("certificates", "ca.crt"));
  assert(own.verify(authority.publicKey));
  assert(own.checkPrivateKey(createPrivateKey(files["tls.key"]!)));
  assertEquals(
    files["tls.crt"] !== textOf("certificates", "tls.crt"),
    isRenewed,
  );

  const variables = variablesOf(router.containers[0], secrets);
  assertEquals(
    files[basename(variables.CONVEYOR_TLS_CA!)],
    textOf("certificates", "trusted.crt"),
  );
  assertEquals(variables.CONVEYOR_UNENCRYPTED_SERVICES, undefined);
}
