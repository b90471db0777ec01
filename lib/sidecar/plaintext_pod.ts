/** Stops the start of a sidecar that would refuse to call its own services. */
import { hostInUrl } from "../base/address_forms.ts";
import { notAccepted } from "../base/errors.ts";
import type { PlaintextRule } from "../core/net/access/plaintext_services.ts";
import type { DiscoveryRange } from "./discovery.ts";
import type { KnownService } from "./known_service.ts";

/** Throws InvalidArgument for the first service that the rule refuses. Discovery finds only services without TLS. */
export function requireEncrypted(
  services: readonly KnownService[],
  discovery: DiscoveryRange | undefined,
  rule: PlaintextRule,
): void {
  const check = (option: string, url: string): void => {
    const fault = rule(url, "sidecar's service");
    if (fault !== undefined) throw notAccepted(option, fault);
  };
  for (const { localEndpoint } of services) check("services", localEndpoint);
  if (discovery) check("discovery.host", `http://${hostInUrl(discovery.host)}`);
}
