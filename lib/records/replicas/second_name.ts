// Pure: no I/O, no clock, no randomness.
/**
 * Tells a second name of a server from a stale registration. If "archive" turns away a call for "billing", either
 * billing is dead, or a program has registered the server of archive as billing too. Only that program gives signs of
 * life. The caller looks at the registrations after a call was turned away:
 *
 *   billing has registered at 10:00, archive at 10:05     no sign
 *   the last heartbeat of billing was at 10:04, as before  no sign
 *   the last heartbeat of billing is now at 10:06          a sign
 *   billing has registered at 10:07, after archive         a sign at each look
 *
 * One sign is not enough, because a heartbeat can reach the leader after its sender has died.
 *
 * A live billing can also be behind a proxy that sends some calls to archive. So a sign counts only if billing has not
 * answered a call under its own name since it has registered. The addresses prove nothing, as one server has many.
 */
import type { RegisteredService } from "../../../proto/messages/registry.ts";
import { endpointUrl } from "../../base/address_forms.ts";
import { msOf } from "../../base/wire_time.ts";
import type { AddressHolder } from "../../net/service_header.ts";
import { heartbeatsApartMs, secondNameSigns } from "./limits.ts";

/** A registration as the leader lists it. */
export type ListedRegistration = Pick<
  RegisteredService,
  "identity" | "endpoint" | "registeredAt" | "lastHeartbeat"
>;

/** The name and the address of a registration. */
export interface RegisteredName {
  readonly name: string;
  readonly url: string;
}

/** What the looks so far have shown of one registration, while one other service had its address. */
export interface SignsOfLife {
  readonly holderName: string;
  readonly registeredMs: number;
  readonly heardMs: number | undefined;
  readonly count: number;
}

/** Undefined if the name cannot be a second name. `answeredMs` is when a call under that name has last succeeded. */
export function signsAfterLook(
  before: SignsOfLife | undefined,
  { name, url }: RegisteredName,
  holder: AddressHolder,
  listed: readonly ListedRegistration[],
  answeredMs = -Infinity,
): SignsOfLife | undefined {
  const here = listed
    .filter(({ endpoint }) =>
      endpoint && isSameAddress(endpointUrl(endpoint), url)
    )
    .sort((a, b) => registeredMsOf(b) - registeredMsOf(a));
  const called = here.find(({ identity }) => identity?.name === name);
  if (called === undefined) return undefined;
  const registeredMs = registeredMsOf(called);
  if (answeredMs >= registeredMs) return undefined;
  const isSame = before?.holderName === holder.name &&
    before.registeredMs === registeredMs;
  const known = isSame ? before : undefined;
  const isNewer = here.some((each) =>
    each.identity?.serviceId === holder.serviceId &&
    registeredMsOf(each) < registeredMs
  );
  const latestMs = msOf(called.lastHeartbeat);
  const isRenewed = latestMs !== undefined && known?.heardMs !== undefined &&
    latestMs - known.heardMs >= heartbeatsApartMs;
  return {
    holderName: holder.name,
    registeredMs,
    heardMs: isRenewed ? latestMs : known?.heardMs ?? latestMs,
    count: (known?.count ?? 0) + Number(isNewer || isRenewed),
  };
}

export function isSecondName(signs: SignsOfLife | undefined): boolean {
  return signs !== undefined && signs.count >= secondNameSigns;
}

/** Any other loopback host, such as 127.0.0.2, can have a server of its own on the same port. */
function isSameAddress(a: string, b: string): boolean {
  const plain = (url: string): string =>
    url.toLowerCase().replace(/\/\/(127\.0\.0\.1|\[::1\]):/, "//localhost:");
  return plain(a) === plain(b);
}

function registeredMsOf({ registeredAt }: ListedRegistration): number {
  return msOf(registeredAt) ?? 0;
}
