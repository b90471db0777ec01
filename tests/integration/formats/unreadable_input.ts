/** A pipeline whose CSV file has a line that cannot be read. */
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

export const people = "id,name\n1,Ann\n2\n3,Eva\n";
export const [ann, eva] = ["Ann", "Eva"];
export const names = "export default (r) => ({ text: r.json.name })";
export const mending = `export default (r) =>
  ({ text: r.recordType === "conveyor.unreadable" ? "line" + r.metadata.line : r.json.name })`;

export function pipeline(code: string, more: object = {}): string {
  return JSON.stringify({
    id: "p",
    enabled: true,
    stages: [
      { id: "read", connector: { file: { path: "in/*.csv", types: "text" } } },
      { id: "name", function: code },
      { id: "out", connector: "log" },
    ],
    edges: ["read -> name -> out"],
    ...more,
  });
}

export async function routerWith(text: string): Promise<HostedRouter> {
  const router = await HostedRouter.start();
  await Deno.mkdir(`${router.folder}/in`);
  await Deno.writeTextFile(`${router.folder}/in/a.csv`, text);
  return router;
}

export function untilLetters(
  router: HostedRouter,
  count: bigint,
): Promise<unknown> {
  return until(async () =>
    router.logged.includes(eva) &&
    (await router.stage("p", "read"))?.recordsDeadLettered === count
  );
}
