// Pure
/** The host that a sidecar listens on if the operator has set none. */
import { isLocalUrl, isLoopback } from "../base/address_forms.ts";
import { defaultHost, type Protection } from "../core/net/access/exposure.ts";

/**
 * Routers on other machines must reach the sidecar. So it then takes every interface, and is refused without
 * protection.
 */
export function sidecarHost(
  routers: readonly string[],
  advertiseHost: string | undefined,
  protection: Protection,
): string {
  if (!routers.every(isLocalUrl)) return "0.0.0.0";
  const host = defaultHost(protection);
  const isOtherLoopback = isLoopback(host) && advertiseHost?.startsWith("127.");
  return isOtherLoopback ? advertiseHost! : host;
}
