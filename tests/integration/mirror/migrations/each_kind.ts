// deno-lint-ignore-file no-console -- it reports on the console
/** Runs kinds of migration without crashes. Each has its own pipeline, so a stop hides no other failure. */
import { messageOf } from "../../../../lib/base/errors.ts";
import type { TestRouter } from "../../../fixtures/routers/test_router.ts";
import type { PostgresServer } from "../../../fixtures/servers/postgres.ts";
import { postgresSource, RunningMirror } from "../running_mirror.ts";
import type { Target } from "../targets.ts";
import { churnSql, kinds, Scene } from "./scene.ts";

/** The server has ten slots. */
const pipelinesAtOnce = 8;

/** `pattern` chooses kinds by their names. Returns the kinds that have failed. */
export async function runEachKind(
  source: PostgresServer,
  target: Target,
  router: TestRouter,
  { pattern, isDumped, isBehind }: {
    readonly pattern: RegExp;
    readonly isDumped: boolean;
    readonly isBehind: boolean;
  },
): Promise<readonly string[]> {
  const run = (text: string) => source.sql.unsafe(text).simple();
  const scenes = Object.keys(kinds).flatMap((name, at) =>
    pattern.test(name) ? new Scene(`k${100 + at}`, [name]) : []
  );
  if (scenes.length === 0) throw new Error(`No kind matches ${pattern}`);
  await run(churnSql);
  for (const scene of scenes) await run(scene.setupSql);
  if (isDumped) await target.restore?.(await source.dumpSchema());

  const failed: string[] = [], queue = scenes.values();
  await Promise.all(Array.from({ length: pipelinesAtOnce }, async () => {
    for (const scene of queue) {
      const { name: id, kindNames: [kind] } = scene;
      const mirror = new RunningMirror(
        id,
        postgresSource(source, id),
        target,
        router,
      );
      const churn = async () => {
        for (const seed of [2, 3, 4, 6]) await run(scene.churn(seed));
      };
      const migrate = async () => {
        for (const step of scene.migrate(kind!)) {
          await churn().then(() => run(step));
        }
        await churn();
      };
      try {
        await mirror.apply();
        await mirror.equal();
        await (isBehind ? mirror.behind(migrate) : migrate());
        await mirror.equal();
        console.log(`ok ${id} ${kind} ${mirror.stops.join("\n  ")}`);
      } catch (error) {
        failed.push(kind!);
        console.log(`FAILED ${id} ${kind}: ${messageOf(error)}`);
      }
      await mirror.delete();
    }
  }));
  return failed;
}
