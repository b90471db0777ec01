/**
 * Defines the acceptance test of a connector: each situation of each role, with one server and one
 * router. Arguments choose situations by name: `deno task test FILE -- "sink outage"`.
 */
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import type { Role } from "../../../lib/connectors/shared/contract/contract.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { assertBacklogOnce } from "./backlog.ts";
import { changeSituations, DirectMirror } from "./change_situations.ts";
import { createSituations } from "./create_situations.ts";
import { faultSituations } from "./fault_situations.ts";
import { fileSituations } from "./file_situations.ts";
import { lookupSituations } from "./lookup_situations.ts";
import { Mirror } from "./mirror.ts";
import { mirrorSituations } from "./mirror_situations.ts";
import type { SourceServer } from "./mirror_subject.ts";
import { assertReread } from "./reread.ts";
import { sinkSituations } from "./sink_situations.ts";
import { sourceSituations } from "./source_situations.ts";
import type { Part, Subject } from "./subject.ts";
import { tableSituations } from "./table_situations.ts";
import { Trial } from "./trial.ts";

interface Step {
  readonly role: Role;
  readonly title: string;
  /** The reason why the step does not run. */
  readonly skipped: string | undefined;
  readonly run: (trial: Trial) => Promise<void>;
}

/** Set while `subjectsIn` imports a file. */
let collected: Subject<unknown>[] | undefined;

/** Returns the subjects of a connector's file, and defines no test for them. */
export async function subjectsIn(file: URL): Promise<Subject<unknown>[]> {
  const subjects = collected = [];
  await import(file.href).finally(() => collected = undefined);
  return subjects;
}

export function accept<Server = undefined>(subject: Subject<Server>): void {
  if (collected) return void collected.push(subject);
  const { connector, variant, missing } = subject;
  testOrSkip(
    missing,
    `acceptance of ${connector} ${variant ?? ""}`.trim(),
    async (t) => {
      await using server = await subject.start?.();
      await using sources = new AsyncDisposableStack();
      await using router = await HostedRouter.start({ port: freePort() });
      await using admin = await AdminClient.connect(router.url);
      const steps = [
        ...stepsOf(subject, server as Server),
        ...mirrorStepsOf(subject, server as Server, sources),
      ];
      for (const { role, title, skipped, run } of steps) {
        if (
          Deno.args.length > 0 &&
          !Deno.args.some((text) => title.includes(text))
        ) continue;
        await t.step({
          name: skipped ? `${title} (${skipped})` : title,
          ignore: Boolean(skipped),
          fn: async () => {
            await using trial = new Trial(connector, role, router, admin);
            await trial.run(() => run(trial));
          },
        });
      }
    },
  );
}

function* stepsOf<Server>(
  { source, files, sink, faults, table, created, lookup }: Subject<Server>,
  server: Server,
): Generator<Step> {
  const atSource = (situation: typeof assertReread, trial: Trial) =>
    situation(trial, async (plan) => {
      const origin = await source!.open(trial, server, plan);
      if (origin.rowsIn) trial.receiver.rowsIn = origin.rowsIn;
      return origin;
    });
  yield* steps("source", source, sourceSituations, atSource);
  // These wait for seconds, so they run only on request.
  if (Deno.args.includes("reread")) {
    yield* steps("source", source, { reread: assertReread }, atSource);
  }
  if (Deno.args.includes("backlog")) {
    yield* steps("source", source, { backlog: assertBacklogOnce }, atSource);
  }
  const opened = <Place>(
    role: Role,
    part: Part<Server, Place> | undefined,
    situations: Record<string, (trial: Trial, place: Place) => Promise<void>>,
  ) =>
    steps(
      role,
      part,
      situations,
      async (situation, trial) =>
        await situation(trial, await part!.open(trial, server)),
    );
  yield* opened("source", files, fileSituations);
  yield* opened("sink", sink, sinkSituations);
  yield* opened("sink", faults, faultSituations);
  yield* opened("sink", table, tableSituations);
  yield* opened("sink", created, createSituations);
  yield* opened("lookup", lookup, lookupSituations);
}

/** The server of a source starts with its first situation. `sources` closes it. */
function* mirrorStepsOf<Server>(
  { mirror }: Subject<Server>,
  server: Server,
  sources: AsyncDisposableStack,
): Generator<Step> {
  if (!mirror) return;
  yield* steps(
    "mirror",
    mirror,
    changeSituations,
    async (situation, trial) =>
      await situation(
        new DirectMirror(trial, await mirror.open(trial, server)),
      ),
  );
  for (const { connector, missing, start } of mirror.from) {
    let source: SourceServer | undefined;
    yield* steps(
      "mirror",
      mirror,
      mirrorSituations,
      async (situation, trial) => {
        source ??= sources.use(await start());
        const schema = trial.stack.use(await source.open(trial.name));
        const copies = await mirror.open(trial, server);
        await situation(new Mirror(trial, connector, schema, copies));
      },
    ).map((step) => ({
      ...step,
      title: `${step.title}, from ${connector}`,
      skipped: step.skipped ?? (missing && `skipped: ${missing}`),
    }));
  }
}

function steps<Situation>(
  kind: Role | "mirror",
  part: { readonly exempt?: object } | undefined,
  situations: Record<string, Situation>,
  run: (situation: Situation, trial: Trial) => Promise<void>,
): Step[] {
  if (!part) return [];
  return Object.entries(situations).map(([name, situation]) => {
    const reason = Reflect.get(part.exempt ?? {}, name);
    return {
      role: kind === "mirror" ? "sink" : kind,
      title: `${kind} ${name}`,
      skipped: reason && `cannot apply: ${reason}`,
      run: (trial) => run(situation, trial),
    };
  });
}
