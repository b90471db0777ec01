/** `check-service`: tries a service against the contract, and says what it does wrong. */
import { dialUrl } from "../../../base/address_forms.ts";
import { Code, ConveyorError, hasCode } from "../../../base/errors.ts";
import { Channel } from "../../../core/net/channel.ts";
import { HealthCheckResponseServingStatus as Serving } from "../../../../proto/messages/health.ts";
import {
  adminService,
  healthService,
  lookupService,
  sinkService,
  sourceService,
  transformService,
} from "../../../../proto/services.ts";
import { operatorConnectTimeoutMs } from "../../../../clients/limits.ts";
import type { Call } from "../../command.ts";
import { tryLookup, trySink, tryTransform } from "./batch_trials.ts";
import {
  failureText,
  type Finding,
  isWrong,
  ok,
  unchecked,
  wrong,
} from "./finding.ts";
import { tryOtherName } from "./name_trial.ts";
import { trySource } from "./source_trial.ts";
import { ask, readSamples, stated, streamFault, type Trial } from "./trial.ts";

const roles = {
  transform: [transformService, tryTransform],
  lookup: [lookupService, tryLookup],
  sink: [sinkService, trySink],
  source: [sourceService, trySource],
} as const;
type Role = keyof typeof roles;
/** "service" is for findings about the whole server. */
type Row = Finding & { readonly role: Role | "service" };

export async function checkService(call: Call): Promise<void> {
  const { words, flags, session, show, fail } = call;
  const url = dialUrl("URL", words[0]!);
  const samples = await readSamples(call);
  let rows: Row[], code = Code.Unknown;
  try {
    const transport = await session.service(url);
    rows = await tryService({ transport, flags, samples })
      .finally(() => transport.close());
  } catch (error) {
    if (!hasCode(error, Code.Unavailable)) throw error;
    code = error.code;
    rows = [ofService(wrong("connection", await whyUnreachable(url, error)))];
  }
  const count = (verdict: Finding["verdict"]): number =>
    rows.filter((row) => row.verdict === verdict).length;
  const found = [...new Set(rows.map(({ role }) => role))]
    .filter((role) => role !== "service");
  show({
    forms: {
      url,
      passed: count("wrong") === 0,
      roles: found,
      findings: rows.map((row) => ({ ...row })),
    },
    table: () => [
      ["ROLE", "CHECK", "VERDICT", "FINDING"],
      ...rows.map((row) => [row.role, row.check, row.verdict, row.message]),
    ],
    below: [
      `${count("ok")} ok, ${count("wrong")} wrong, ${
        count("unchecked")
      } unchecked`,
    ],
  });
  if (rows.some(isWrong)) {
    fail(new ConveyorError(code, `The service at ${url} failed the check`));
  }
}

async function tryService(trial: Trial): Promise<Row[]> {
  const named = trial.flags.text("role") as Role | undefined;
  const health = await tryHealth(trial, "");
  // A router serves PullRecords too.
  if (!named && await stated(trial, adminService.methods.listPipelines)) {
    const text = "This is a router. Give the address of the service.";
    return [ofService(wrong("role", text))];
  }
  const rows: Row[] = [];
  for (const role of named ? [named] : Object.keys(roles) as Role[]) {
    const [{ name }, tryRole] = roles[role];
    const found = await tryRole(trial);
    const own = found.length > 0 && await tryHealth(trial, name);
    if (own && isWrong(own) && !isWrong(health)) found.push(own);
    rows.push(...found.map((each) => ({ role, ...each })));
  }
  if (rows.length === 0) {
    const text = named
      ? `It is no ${named}. Without --role, this command finds its roles.`
      : "It has no ProcessBatch, BatchLookup, Lookup, WriteBatch or PullRecords. " +
        "Check the port, and that the server adds its service.";
    const fault = await streamFault(trial, named) ?? text;
    return [health, wrong("role", fault)].map(ofService);
  }
  // A proxy or a check of tokens refuses the calls of all roles alike.
  const isShut = rows.length > 1 &&
    rows.every(({ message }) => message === rows[0]!.message);
  return isShut
    ? [ofService(wrong("calls", rows[0]!.message))]
    : [ofService(health), ...await nameRows(trial, rows), ...rows];
}

/** A service that fails its calls anyway shows nothing. */
async function nameRows(trial: Trial, rows: readonly Row[]): Promise<Row[]> {
  const working = Object.keys(roles).find((role) =>
    rows.some((row) => row.role === role) &&
    !rows.some((row) => row.role === role && isWrong(row))
  );
  if (working === undefined) return [];
  return [ofService(await tryOtherName(trial, working as Role))];
}

/** Only NOT_SERVING stops the router, because a proxy may not pass health checks on. */
async function tryHealth(trial: Trial, service: string): Promise<Finding> {
  const answer = await ask(trial, healthService.methods.check, { service });
  if (hasCode(answer, Code.Unimplemented, Code.NotFound)) {
    return ok("health", "It has no health check, and needs none.");
  }
  if (answer instanceof ConveyorError) {
    return unchecked("health", failureText(answer));
  }
  return answer.status === Serving.NotServing
    ? wrong("health", "It is NOT_SERVING, so the router sends it nothing.")
    : ok("health", "Its health check lets the router call it.");
}

/** A server with TLS only closes a plain connection, so this tries TLS. It sends no call and no token. */
async function whyUnreachable(
  url: string,
  { message }: ConveyorError,
): Promise<string> {
  const hasTls = url.startsWith("http:") && await Channel.connect(
    `https://${new URL(url).hostname}:${new URL(url).port || 80}`,
    { connectTimeoutMs: operatorConnectTimeoutMs },
  ).then(
    (channel) => channel.close().then(() => true),
    (error) => error.problem?.kind === "certificate",
  );
  return `${message}. ${
    hasTls
      ? "The server uses TLS: write https://."
      : "Check that a gRPC server listens at this address."
  }`;
}

function ofService(finding: Finding): Row {
  return { role: "service", ...finding };
}
