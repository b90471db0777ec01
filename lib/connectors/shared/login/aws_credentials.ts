/**
 * Gives the keys that sign requests to AWS. The keys of a role are renewed before they expire, and each
 * renewal reads the token file again. No failure blames a record, so records wait for the endpoint.
 */
import { type Clock, systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import { secretHider } from "../../../base/secret_hider.ts";
import type { StageContext } from "../contract/contract.ts";
import { grantedPath } from "../files/granted_path.ts";
import {
  answerError,
  isTemporary,
  membersOf,
  textOf,
} from "../http/http_answer.ts";
import { HttpClient, type HttpRequest } from "../http/http_client.ts";
import { isOutage } from "../sink/unknown_fault.ts";
import {
  type AwsKeys,
  type AwsLogin,
  type DatedKeys,
  roleUrl,
} from "./aws_options.ts";
import { element } from "./aws_xml.ts";
import { awsRequestMs } from "./limits.ts";

/** The keys of an AWS role are renewed this long before they expire, or at half of a shorter life. */
const awsRenewEarlyMs = 300_000;
/** Pause after a renewal has failed. The old keys are used until they expire. */
const awsRenewPauseMs = 15_000;
/** Bytes of an answer from the endpoint of a role, and of a token file. More are refused. */
const awsAnswerBytesMax = 64 * 1024;

export class AwsCredentials {
  readonly #login: AwsLogin;
  readonly stage: StageContext;
  readonly #clock: Clock;
  #keys: DatedKeys | undefined;
  #renewMs = 0;
  #renewal: Promise<DatedKeys> | undefined;

  constructor(login: AwsLogin, stage: StageContext, clock = systemClock) {
    this.#login = login;
    this.stage = stage;
    this.#clock = clock;
  }

  /** Rejects with Unavailable or FailedPrecondition, but only if there are no valid keys. */
  async get(): Promise<AwsKeys> {
    const { access_key_id, secret_access_key, session_token } = this.#login;
    if (access_key_id !== undefined) {
      return {
        accessKeyId: access_key_id,
        secretAccessKey: secret_access_key!,
        ...session_token && { sessionToken: session_token },
      };
    }
    const keys = this.#validKeys();
    if (keys && this.#clock.nowMs() < this.#renewMs) return keys;
    this.#renewal ??= this.#renew().finally(() => this.#renewal = undefined);
    return await this.#renewal;
  }

  /** Drops keys that a server has refused. The next `get` asks for new keys. */
  forget(): void {
    this.#keys &&= { ...this.#keys, expiresMs: 0 };
  }

  #validKeys(): DatedKeys | undefined {
    const keys = this.#keys;
    return keys && keys.expiresMs > this.#clock.nowMs() ? keys : undefined;
  }

  #newKeys(): Promise<DatedKeys> {
    const { profile, instance_role, region, tls } = this.#login;
    if (!profile && !instance_role) return roleKeys(this.#login, this.stage);
    const spentSecret = this.#keys?.secretAccessKey, { run } = this.stage;
    if (run) return run.awsKeys({ profile, region, spentSecret, ca: tls?.ca });
    throw new ConveyorError(
      Code.FailedPrecondition,
      'only once, copy and peek use the logins of their user. On a router, set "access_key_id", "web_identity" or "container_credentials"',
    );
  }

  async #renew(): Promise<DatedKeys> {
    try {
      const keys = await this.#newKeys();
      const leftMs = keys.expiresMs - this.#clock.nowMs();
      if (leftMs <= 0) {
        throw new ConveyorError(
          Code.Unavailable,
          `they expired at ${
            new Date(keys.expiresMs).toJSON()
          }; check the router's clock`,
        );
      }
      this.#renewMs = keys.expiresMs - Math.min(awsRenewEarlyMs, leftMs / 2);
      return this.#keys = keys;
    } catch (error) {
      const { profile, instance_role, web_identity } = this.#login;
      const option = instance_role
        ? "instance_role"
        : web_identity
        ? "web_identity"
        : "container_credentials";
      const name = profile ? `the profile "${profile}"` : `"${option}"`;
      const keys = this.#validKeys();
      const message = `Cannot get the credentials of ${name}: ${
        messageOf(error)
      }`;
      if (!keys) throw new ConveyorError(waitingCode(error), message);
      this.stage.log.warn("Credentials not renewed, and still valid", {
        error: message,
      });
      this.#renewMs = this.#clock.nowMs() + awsRenewPauseMs;
      return keys;
    }
  }
}

function waitingCode(error: unknown): Code {
  return isOutage(error) ? Code.Unavailable : Code.FailedPrecondition;
}

/** STS reports these with status 400. */
const temporaryErrors = new Set(["Throttling", "IDPCommunicationError"]);

async function roleKeys(
  login: AwsLogin,
  stage: StageContext,
): Promise<DatedKeys> {
  const { web_identity: identity, container_credentials: container } = login;
  const path = (identity ?? container)!.token_file;
  const token = path ? await tokenIn(path, stage) : container!.token;
  using client = new HttpClient({
    tls: { ca: login.tls?.ca, cert: undefined, key: undefined },
  });
  const hide = secretHider([["TOKEN", token ?? ""]]);
  const answer = await client.send(new URL(roleUrl(login)!), {
    ...identity
      ? assumeRole(identity.role_arn, token!, stage)
      : token && { headers: { authorization: token } },
    answerBytesMax: awsAnswerBytesMax,
    deadlineMs: systemClock.monotonicMs() + awsRequestMs,
  }).catch((error) => {
    throw new ConveyorError(waitingCode(error), hide(messageOf(error)));
  });
  const text = textOf(answer);
  if (!answer.ok) {
    const name = element(text, "Code");
    throw answerError(
      answer,
      isTemporary(answer.status) || temporaryErrors.has(name)
        ? Code.Unavailable
        : Code.FailedPrecondition,
      hide(name ? `${name}: ${element(text, "Message")}` : text),
    );
  }
  const field = (name: string): string => {
    const value = identity ? element(text, name) : membersOf(answer)[name];
    return typeof value === "string" ? value : "";
  };
  const keys = {
    accessKeyId: field("AccessKeyId"),
    secretAccessKey: field("SecretAccessKey"),
    sessionToken: field(identity ? "SessionToken" : "Token"),
    expiresMs: Date.parse(field("Expiration")),
  };
  if (Object.values(keys).every((each) => each && isHeaderText(`${each}`))) {
    return keys;
  }
  // The body can have a part of the keys, so the error does not show it.
  throw answerError(
    answer,
    Code.FailedPrecondition,
    "no complete credentials; check the URL",
  );
}

function assumeRole(
  role: string,
  token: string,
  { pipelineId, stageId }: StageContext,
): HttpRequest {
  const form = new URLSearchParams({
    Action: "AssumeRoleWithWebIdentity",
    Version: "2011-06-15",
    RoleArn: role,
    // CloudTrail shows this name. STS takes 64 of these characters.
    RoleSessionName: `conveyor.${pipelineId}.${stageId}`
      .replace(/[^\w.-]/g, "-").slice(0, 64),
    WebIdentityToken: token,
  });
  return {
    method: "POST",
    headers: { "content-type": "application/x-www-form-urlencoded" },
    body: new TextEncoder().encode(`${form}`),
  };
}

async function tokenIn(path: string, stage: StageContext): Promise<string> {
  const granted = grantedPath(path, stage);
  const { isFile, size } = await Deno.stat(granted);
  const token = isFile && size <= awsAnswerBytesMax
    ? (await Deno.readTextFile(granted)).trim()
    : "";
  if (isHeaderText(token)) return token;
  throw new Error(
    `"${path}" must be a file with one line of ASCII text, of at most ${awsAnswerBytesMax} bytes`,
  );
}

/** The runtime's error for any other header would show the secret. */
function isHeaderText(text: string): boolean {
  return /^[ -~]+$/.test(text);
}
