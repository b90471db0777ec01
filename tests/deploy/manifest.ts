/** Renders the chart. As a program, it writes `docs/deploy/kubernetes.yaml`. */
import { spawnSync } from "node:child_process";
import { helmMissing, helmProgram } from "../fixtures/servers/helm.ts";

export const manifestPath = "docs/deploy/kubernetes.yaml";

const head =
  `# Three routers; any one may be lost. Needs Kubernetes 1.28, and the image of the Dockerfile.
#   conveyor access init
#   kubectl create secret generic conveyor-router-access --from-file=access/routers
#   kubectl apply -f docs/deploy/kubernetes.yaml
# Clients dial https://conveyor-clients:50051, or name routers: https://conveyor-1.conveyor:50051,…
# \`deno task manifest\` renders this file from the chart.
`;

/** Runs Helm on the chart, without a cluster. Throws with its error. */
export function helm(
  args: readonly string[],
  values: object = {},
  chart = "docs/deploy/chart",
): string {
  const { status, stdout, stderr } = spawnSync(
    helmProgram,
    [...args, chart, "--values=-"],
    {
      input: JSON.stringify(values),
      encoding: "utf8",
      env: { KUBECONFIG: "/dev/null" },
    },
  );
  if (status !== 0) throw new Error(helmMissing ?? stdout + stderr);
  return stdout;
}

export function renderManifest(): string {
  const values = {
    access: { secret: "conveyor-router-access" },
    shortNames: true,
  };
  const input = head +
    helm(["template", "conveyor"], values).replace(/^---\n/, "")
      .replace(/^(# Source: .*)?\n/gm, "");
  const options = { input, encoding: "utf8" } as const;
  return spawnSync(Deno.execPath(), ["fmt", "--ext=yaml", "-"], options).stdout;
}

if (import.meta.main) Deno.writeTextFileSync(manifestPath, renderManifest());
