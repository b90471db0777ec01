/** The default of TLS for a database whose URL states no mode. Only a private network may carry a login in plain text. */
import { BlockList, isIPv6 } from "node:net";
import { plainClient } from "../../../base/address_forms.ts";

/** Loopback, private and link-local networks, and the shared range that clusters and VPNs use. */
const privateNetworks = [
  ...["0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8"],
  ...["169.254.0.0/16", "172.16.0.0/12", "192.168.0.0/16", "198.18.0.0/15"],
  ...["::/127", "fc00::/7", "fe80::/10"],
];

const privateAddresses = new BlockList();
for (const network of privateNetworks) {
  const [start, bits] = network.split("/");
  privateAddresses.addSubnet(start!, Number(bits), familyOf(start!));
}

/** `address` is the IP address that a connection has reached, or undefined for a Unix socket. */
export function isPublicAddress(address: string | undefined): boolean {
  if (address === undefined) return false;
  const plain = plainClient(address);
  return !privateAddresses.check(plain, familyOf(plain));
}

function familyOf(address: string): "ipv4" | "ipv6" {
  return isIPv6(address) ? "ipv6" : "ipv4";
}

/** The arguments are parameters of the database's URL. */
export function tlsAdvice(
  authority: string,
  unverified: string,
  plain: string,
): string {
  return `A public address needs verified TLS, unless the URL states a mode. Add ${authority}=FILE for the server's authority, ${unverified} to trust any certificate, or ${plain}`;
}
