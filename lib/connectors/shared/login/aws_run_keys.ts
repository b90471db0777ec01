/** Shares the user's AWS keys among the stages of a run, because a `credential_process` can ask for a password each time. */
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import type { StageRun } from "../contract/contract.ts";
import type { DatedKeys } from "./aws_options.ts";

const sdk = new URL("./aws_user_logins.ts", import.meta.url);

export function awsUserLogins(): Promise<
  typeof import("./aws_user_logins.ts")
> {
  return import(sdk.href);
}

export function runKeys(): StageRun["awsKeys"] {
  const latest = new Map<string | undefined, Promise<DatedKeys>>();
  return (login) => {
    const isUsable = ({ secretAccessKey, expiresMs }: DatedKeys) =>
      secretAccessKey !== login.spentSecret && expiresMs > systemClock.nowMs();
    const renew = async () =>
      await (await awsUserLogins()).userKeys(login).catch((error) => {
        const code = isTemporary(error)
          ? Code.Unavailable
          : Code.FailedPrecondition;
        throw new ConveyorError(code, messageOf(error));
      });
    const keys = latest.get(login.profile)
      ?.then((keys) => isUsable(keys) ? keys : renew(), renew) ?? renew();
    latest.set(login.profile, keys);
    return keys;
  };
}

function isTemporary(error: unknown): boolean {
  const { name, code, $metadata } = Object(error);
  return $metadata?.httpStatusCode >= 500 || /^(Timeout|Throttl)/.test(name) ||
    /^E(CONN|AI_AGAIN|NETUNREACH|HOSTUNREACH)/.test(code);
}
