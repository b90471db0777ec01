/** Renders the chart against the objects of a cluster, and resolves the Secrets of a pod as Kubernetes does. */
import { cpSync } from "node:fs";
import { parseAllDocuments } from "yaml";
import { helm } from "./manifest.ts";

export type Texts = Record<string, string>;
/** By name. The data is in Base64. */
export type Secrets = Record<string, { data: Texts }>;

/** Renders the release "conveyor". No cluster runs, so a copy of the chart looks up `existing` in its values. */
export function render(
  values: object,
  existing: Secrets = {},
  flags: readonly string[] = [],
) {
  const chart = Deno.makeTempDirSync();
  using stack = new DisposableStack();
  stack.defer(() => Deno.removeSync(chart, { recursive: true }));
  cpSync("docs/deploy/chart", chart, { recursive: true });
  for (const name of ["secrets.yaml", "_access.tpl"]) {
    const path = `${chart}/templates/${name}`;
    Deno.writeTextFileSync(
      path,
      Deno.readTextFileSync(path).replaceAll(
        /lookup "[\w/]+" "\w+" \.Release\.Namespace ([$\w.]+|\([^)]+\))/g,
        "get .Values.global $1 | default dict",
      ),
    );
  }
  const objects = parseAllDocuments(
    helm(
      ["template", "conveyor", ...flags],
      { ...values, global: existing },
      chart,
    ),
  ).map((each) => each.toJS());
  const secrets: Secrets = Object.fromEntries(
    objects.filter(({ kind }) => kind === "Secret").map((
      each,
    ) => [each.metadata.name, each]),
  );
  const set = objects.find(({ kind }) => kind === "StatefulSet");
  return { secrets, router: set.spec.template.spec };
}

/** The files in a volume of the pod. It is empty unless it comes from Secrets. */
export function mounted({ volumes }, volume: string, secrets: Secrets): Texts {
  const { secret, projected } = volumes.find(({ name }) => name === volume) ??
    {};
  const sources = projected?.sources.map(({ secret }) => secret) ??
    (secret ? [{ name: secret.secretName, items: secret.items }] : []);
  return Object.fromEntries(sources.flatMap(({ name, items }) => {
    const { data } = secrets[name]!;
    const all = Object.keys(data).map((key) => ({ key, path: key }));
    return (items ?? all).map(({ key, path }) => [path, atob(data[key]!)]);
  }));
}

/** The variables of a container. `fields` has the pod's fields, by their names. */
export function variablesOf(
  { env = [] },
  secrets: Secrets,
  fields: Texts = {},
): Texts {
  return Object.fromEntries(env.flatMap(({ name, value, valueFrom }) => {
    const from = valueFrom?.secretKeyRef;
    const text = from
      ? atob(secrets[from.name]!.data[from.key]!)
      : value ?? fields[name];
    return text === undefined ? [] : [[name, text]];
  }));
}
