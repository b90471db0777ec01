/**
 * Goal: no pod of an application gets the routers' token or key, and an upgrade of the chart keeps all tokens and its TLS.
 * Method: render the chart, and resolve the Secrets of each pod as Kubernetes does.
 */
import { assert, assertEquals, assertThrows } from "@std/assert";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { basename } from "node:path";
import { parse } from "yaml";
import {
  parseTokensFile,
  tokenKey,
} from "../../lib/core/net/access/tokens_file.ts";
import { ChannelPool } from "../../lib/core/net/channel_pool.ts";
import { serveSink } from "../../lib/sdk/mod.ts";
import { rawMethod } from "../../proto/service.ts";
import { healthService } from "../../proto/services.ts";
import { helmMissing } from "../fixtures/servers/helm.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { files } from "./deployment_files.ts";
import {
  mounted,
  render,
  type Secrets,
  type Texts,
  variablesOf,
} from "./rendered_chart.ts";

const withSidecar = { tokens: { sidecar: true } };

function test(name: string, fn: () => void): void {
  testOrSkip(helmMissing, name, () => Promise.try(fn));
}

function roleOf(token: string, tokensFile: string): string | undefined {
  return parseTokensFile("tokens", tokensFile).get(tokenKey(token))?.role;
}

test("The pods of the manifests get no token and no key of the routers, nor a Secret that has one", () => {
  const { secrets, router } = render(withSidecar);
  const { tokens, node } = mounted(router, "tokens", secrets);
  assertEquals(roleOf(node!, tokens!), "node");
  const routersKey = mounted(router, "tls", secrets)["tls.key"];
  assert(routersKey?.includes("PRIVATE KEY"));
  const manifests = [...files.values()].filter((text) =>
    text.includes("args: [conveyor, sidecar]")
  );
  assertEquals(manifests.length, 2);
  for (const manifest of manifests) {
    const own = mounted(parse(manifest).spec.template.spec, "access", secrets);
    assertEquals(
      [own.tokens, roleOf(own.token!, tokens!)],
      [tokens, "sidecar"],
    );
    // A Secret counts with all its keys.
    const named = Object.keys(secrets).filter((name) =>
      new RegExp(`${name}(?![\\w-])`).test(manifest)
    );
    for (
      const text of named.flatMap((name) => Object.values(secrets[name]!.data))
        .map(atob)
    ) {
      const role = roleOf(text, tokens!);
      assert([undefined, "sidecar", "source"].includes(role), role);
      assert(text !== routersKey);
    }
  }
});

test("With old values, an upgrade keeps its Secret, adds no line to its tokens, and waives what it lacks", () => {
  const old = { "conveyor-tokens": render({}).secrets["conveyor-tokens"]! };
  const upgrade = (values: object, existing: Secrets = old) =>
    render(values, existing, ["--is-upgrade"]);
  const upgraded = upgrade({});
  assertEquals(upgraded.secrets, old);
  const { tokens, node } = mounted(upgraded.router, "tokens", old);
  assertEquals(roleOf(node!, tokens!), "node");
  assertEquals(tokens!.match(/^\S+/gm), [
    "node",
    "operator",
    "service",
    "source",
    "viewer",
  ]);
  // `helm upgrade --reuse-values` lacks the new defaults, as null does.
  assertEquals(
    upgrade({ tokens: { sidecar: null }, tls: { mode: null }, access: null }),
    upgraded,
  );

  const protection = ({ router, secrets }) => {
    const found = variablesOf(router.containers[0], {
      ...secrets,
      mine: old["conveyor-tokens"],
    });
    const { scheme } = router.containers[0].readinessProbe.httpGet;
    assertEquals(scheme, found.CONVEYOR_TLS ? "HTTP" : "HTTPS");
    return `${found.CONVEYOR_TOKENS} ${found.CONVEYOR_TLS ?? "TLS"}`;
  };
  const own = { tokens: { secret: "mine" } },
    open = { tokens: { mode: "disabled" } };
  assertEquals(
    [
      upgraded,
      upgrade(open, {}),
      upgrade({ tls: { secret: "certificate" } }),
      upgrade({ env: { CONVEYOR_TLS_CERT: "/mine/cert.pem" } }),
      // Argo CD sees no cluster.
      render({ ...own, tls: { mode: "disabled" } }),
      render(open),
      // A new release, and the change over.
      render(own, { mine: old["conveyor-tokens"] }),
      upgrade({ tls: { mode: "required" } }),
      upgrade(own),
    ].map(protection),
    [
      "required disabled",
      "disabled disabled",
      "required TLS",
      "required TLS",
      "required disabled",
      "disabled disabled",
      "required TLS",
      "required TLS",
      "required disabled",
    ],
  );
  assertThrows(() => render(own), Error, "set tls.mode: disabled");
});

test("A new release keeps its certificates in each upgrade", () => {
  const installed = render({});
  assertEquals(Object.keys(installed.secrets), [
    "conveyor-certificates",
    "conveyor-tokens",
    "conveyor-service-access",
  ]);
  assertEquals(render({}, installed.secrets, ["--is-upgrade"]), installed);
});

test("Safari can trust the routers' certificate, and after a year an upgrade renews it under the same authority", () => {
  const { secrets, router } = render({});
  const first = mounted(router, "tls", secrets);
  const { data } = secrets["conveyor-certificates"]!;
  const upgradedWith = (data: Texts) => {
    const existing = { ...secrets, "conveyor-certificates": { data } };
    const upgraded = render({}, existing, ["--is-upgrade"]);
    assertEquals(upgraded.secrets["conveyor-certificates"]!.data, data);
    return mounted(upgraded.router, "tls", upgraded.secrets);
  };
  const created = btoa(`${Number(atob(data.created!)) - 366 * 86_400}`);
  const renewed = upgradedWith({ ...data, created });
  assert(renewed["tls.crt"] !== first["tls.crt"]);
  const authority = new X509Certificate(first["ca.crt"]!);
  for (const files of [first, renewed]) {
    assertEquals(Object.keys(files), [
      "ca.crt",
      "tls.crt",
      "tls.key",
      "trusted.crt",
    ]);
    assertEquals(files["trusted.crt"], first["trusted.crt"]);
    assertEquals(files["ca.crt"], first["ca.crt"]);
    const own = new X509Certificate(files["tls.crt"]!);
    assert(own.verify(authority.publicKey));
    assert(own.checkPrivateKey(createPrivateKey(files["tls.key"]!)));
    assert(own.checkHost("conveyor-clients"));
    const days = (Date.parse(own.validTo) - Date.parse(own.validFrom)) /
      86_400_000;
    assert(days > 2 * 365 && days < 825, `${days}`);
  }
  const { created: _time, "ca.key": _key, ...withoutKey } = data;
  assertEquals(upgradedWith(withoutKey), first);
});

test("Services get a folder of their own, and only a release without their certificate waives TLS for them", () => {
  const waiverWith = (existing: Secrets) => {
    const { router, secrets } = render({}, existing, ["--is-upgrade"]);
    return variablesOf(router.containers[0], secrets)
      .CONVEYOR_UNENCRYPTED_SERVICES;
  };
  const { secrets, router } = render({});
  const folder = secrets["conveyor-service-access"]!.data;
  const { tokens } = mounted(router, "tokens", secrets);
  assertEquals(roleOf(atob(folder.token!), tokens!), "service");
  const own = new X509Certificate(atob(folder["cert.pem"]!));
  assert(own.checkPrivateKey(createPrivateKey(atob(folder["key.pem"]!))));
  assertEquals(
    [own.subject, own.subjectAltName],
    ["CN=conveyor-service", "DNS:conveyor-service"],
  );
  assertEquals(waiverWith(secrets), undefined);
  const data = Object.fromEntries(
    Object.entries(secrets["conveyor-certificates"]!.data)
      .filter(([key]) => !/^(service\.|trusted\.|ca\.key|created)/.test(key)),
  );
  assertEquals(
    waiverWith({ ...secrets, "conveyor-certificates": { data } }),
    "allowed",
  );
});

testOrSkip(
  helmMissing,
  "A service that checks only the authority admits routers and sidecars, but no service",
  async () => {
    const { secrets, router } = render(withSidecar);
    const filesOf = (role: string) => {
      const { data } = secrets[`conveyor-${role}-access`]!;
      const [cert, key, ca] = ["cert", "key", "ca"].map((name) =>
        atob(data[`${name}.pem`]!)
      );
      return { cert, key, ca };
    };
    const service = filesOf("service"), files = mounted(router, "tls", secrets);
    const { CONVEYOR_TLS_CA } = variablesOf(router.containers[0], secrets);
    const ca = files[basename(CONVEYOR_TLS_CA!)];
    const callers = {
      router: { cert: files["tls.crt"], key: files["tls.key"], ca },
      sidecar: filesOf("sidecar"),
      service: { ...service, ca },
    };
    await using sink = await serveSink(() => {}, {
      address: "127.0.0.1:0",
      signals: false,
      tls: { cert: service.cert, key: service.key, clientCa: service.ca },
    });
    const check = rawMethod(healthService.methods.check);
    const limits = { signal: new AbortController().signal, timeoutMs: 30_000 };
    const admitted: string[] = [];
    for (const [name, tls] of Object.entries(callers)) {
      await using pool = ChannelPool.forServices({ tls });
      await pool.call(sink.url, check, new Uint8Array(), limits)
        .then(() => admitted.push(name), () => {});
    }
    assertEquals(admitted, ["router", "sidecar"]);
  },
);

test("An upgrade with tokens.sidecar keeps all tokens valid, and can be repeated and undone", () => {
  const installed = render({});
  const old = installed.secrets["conveyor-tokens"]!;
  const upgraded = render(withSidecar, installed.secrets);
  assertEquals(upgraded.secrets["conveyor-tokens"], old);
  const { tokens } = mounted(upgraded.router, "tokens", upgraded.secrets);
  for (const [role, token] of Object.entries(old.data)) {
    if (role !== "tokens") assertEquals(roleOf(atob(token), tokens!), role);
  }
  assertEquals(render(withSidecar, upgraded.secrets), upgraded);
  assertEquals(render({}, upgraded.secrets), installed);
});

test("The chart refuses a Secret for sidecars that has replaced tokens", () => {
  const existing = { ...render(withSidecar).secrets, ...render({}).secrets };
  for (
    const secrets of [existing, {
      ...existing,
      "conveyor-tokens": { data: {} },
    }]
  ) {
    assertThrows(
      () => render(withSidecar, secrets),
      Error,
      "Delete conveyor-sidecar",
    );
  }
});
