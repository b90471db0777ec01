/**
 * Goal: no pod of an application gets the node token, and an upgrade of the chart keeps all tokens.
 * Method: render the chart, and resolve the Secrets of each pod as Kubernetes does.
 */
import { assert, assertEquals, assertThrows } from "@std/assert";
import { cpSync } from "node:fs";
import { parse, parseAllDocuments } from "yaml";
import { parseTokensFile, tokenKey } from "../../lib/net/access/tokens_file.ts";
import { helmMissing } from "../connectors/servers/helm.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { file, files } from "./deployment_files.ts";
import { helm } from "./manifest.ts";

type Texts = Record<string, string>;
type Secrets = Record<string, { data: Texts }>;
type Items = readonly { key: string; path: string }[];

interface Pod {
  readonly volumes: readonly {
    name: string;
    secret?: { secretName: string; items: Items };
    projected?: { sources: { secret: { name: string; items: Items } }[] };
  }[];
}

const withSidecar = { tokens: { sidecar: true } };

function test(name: string, fn: () => void): void {
  testOrSkip(helmMissing, name, () => Promise.try(fn));
}

/** Renders the release "conveyor". No cluster runs, so a copy of the chart looks up `existing` in its values. */
function render(values: object, existing: Secrets = {}) {
  const chart = Deno.makeTempDirSync();
  using stack = new DisposableStack();
  stack.defer(() => Deno.removeSync(chart, { recursive: true }));
  cpSync("docs/deploy/chart", chart, { recursive: true });
  Deno.writeTextFileSync(
    `${chart}/templates/tokens.yaml`,
    file("tokens.yaml").replaceAll(
      /lookup "v1" "Secret" \.Release\.Namespace (\$\w+)/g,
      "get .Values.global $1 | default dict",
    ),
  );
  const objects = parseAllDocuments(
    helm(["template", "conveyor"], { ...values, global: existing }, chart),
  ).map((each) => each.toJS());
  const secrets: Secrets = Object.fromEntries(
    objects.filter(({ kind }) => kind === "Secret")
      .map((each) => [each.metadata.name, each]),
  );
  const set = objects.find(({ kind }) => kind === "StatefulSet");
  return { secrets, router: set.spec.template.spec as Pod };
}

/** The files in the pod's volume "tokens". */
function mounted({ volumes }: Pod, secrets: Secrets): Texts {
  const { secret, projected } = volumes.find(({ name }) => name === "tokens")!;
  const sources = projected?.sources.map(({ secret }) => secret) ??
    [{ name: secret!.secretName, items: secret!.items }];
  return Object.fromEntries(
    sources.flatMap(({ name, items }) =>
      items.map(({ key, path }) => [path, atob(secrets[name]!.data[key]!)])
    ),
  );
}

function roleOf(token: string, tokensFile: string): string | undefined {
  return parseTokensFile("tokens", tokensFile).get(tokenKey(token))?.role;
}

test("The sidecars of the manifests get a token of the role sidecar, and their pods no stronger one", () => {
  const { secrets, router } = render(withSidecar);
  const { tokens, node } = mounted(router, secrets);
  assertEquals(roleOf(node!, tokens!), "node");
  const manifests = [...files.values()].filter((text) =>
    text.includes("args: [conveyor, sidecar]")
  );
  assertEquals(manifests.length, 2);
  for (const manifest of manifests) {
    const pod = parse(manifest).spec.template.spec;
    const own = mounted(pod, secrets);
    const [sidecar] = pod.initContainers;
    const fileOf = (variable: string) =>
      own[
        sidecar.env.find(({ name }: Texts) => name === variable).value
          .replace("/tokens/", "")
      ]!;
    assertEquals(fileOf("CONVEYOR_TOKENS_FILE"), tokens);
    assertEquals(
      roleOf(fileOf("CONVEYOR_NODE_TOKEN_FILE"), tokens!),
      "sidecar",
    );

    // A mounted Secret counts with all its keys.
    const given: string[] = pod.volumes.flatMap(
      ({ secret }: Pod["volumes"][0]) =>
        Object.values(secrets[secret!.secretName]!.data),
    );
    for (const { env = [] } of [...pod.containers, sidecar]) {
      for (const { valueFrom } of env) {
        const { name, key } = valueFrom?.secretKeyRef ?? {};
        if (name) given.push(secrets[name]!.data[key]!);
      }
    }
    for (const text of given) {
      const role = roleOf(atob(text), tokens!);
      assert([undefined, "sidecar", "source"].includes(role), role);
    }
  }
});

test("With old values, the chart keeps its Secret, and adds no line to its tokens", () => {
  const installed = render({});
  assertEquals(Object.keys(installed.secrets), ["conveyor-tokens"]);
  const { tokens, node } = mounted(installed.router, installed.secrets);
  assertEquals(roleOf(node!, tokens!), "node");
  assertEquals(
    tokens!.match(/^\S+/gm),
    ["node", "operator", "service", "source", "viewer"],
  );
  // `helm upgrade --reuse-values` lacks the new default, as null does.
  for (const values of [{}, { tokens: { sidecar: null } }]) {
    assertEquals(render(values, installed.secrets), installed);
  }
});

test("An upgrade with tokens.sidecar keeps all tokens valid, and can be repeated and undone", () => {
  const installed = render({});
  const old = installed.secrets["conveyor-tokens"]!;
  const upgraded = render(withSidecar, installed.secrets);
  assertEquals(upgraded.secrets["conveyor-tokens"], old);
  const { tokens } = mounted(upgraded.router, upgraded.secrets);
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
