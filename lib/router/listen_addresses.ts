// Pure
/** The three addresses that a router listens on, with their defaults. */
import {
  formOption,
  hostIn,
  isLocalAddress,
  isLoopback,
  listenForm,
  tcpListenForm,
} from "../base/address_forms.ts";
import { invalidArgument } from "../base/errors.ts";
import {
  defaultHost,
  type Exposed,
  type Protection,
} from "../core/net/access/exposure.ts";

export interface ListenAddresses {
  readonly grpcAddr: string;
  readonly raftAddr: string;
  /** Empty if the router has no HTTP port. */
  readonly httpAddr: string;
}

export const defaultPorts = {
  grpcAddr: 50051,
  raftAddr: 50052,
  httpAddr: 9464,
};

/** The other ports follow the host of `grpcAddr`. `ownUrl` is the URL that other nodes dial, or empty. */
export function listenAddresses(
  given: Partial<ListenAddresses>,
  ownUrl: string,
  protection: Protection,
): ListenAddresses {
  const { grpcAddr = `${defaultHost(protection)}:${defaultPorts.grpcAddr}` } =
    given;
  formOption("grpcAddr", grpcAddr, listenForm);
  const host = grpcAddr.startsWith("unix:") ? "127.0.0.1" : hostIn(grpcAddr);
  const {
    raftAddr = `${raftHost(host, ownUrl)}:${defaultPorts.raftAddr}`,
    httpAddr = `${host}:${defaultPorts.httpAddr}`,
  } = given;
  formOption("raftAddr", raftAddr, listenForm);
  if (httpAddr !== "") formOption("httpAddr", httpAddr, tcpListenForm);
  requireDifferent({ grpcAddr, ...ownUrl !== "" && { raftAddr }, httpAddr });
  return { grpcAddr, raftAddr, httpAddr };
}

/** Each address of a router. A router that is alone opens `raftAddr` as soon as a node asks to join. */
export function exposedAddresses(
  { grpcAddr, raftAddr, httpAddr }: ListenAddresses,
  ownUrl: string,
): Exposed[] {
  return [
    ...advertised(ownUrl),
    { option: "grpcAddr", address: grpcAddr },
    { option: "raftAddr", address: raftAddr },
    ...httpAddr === ""
      ? []
      : [{ option: "httpAddr", address: httpAddr, isHttp: true }],
  ];
}

export function advertised(ownUrl: string): Exposed[] {
  if (ownUrl === "") return [];
  return [{ option: "advertiseAddr", address: new URL(ownUrl).host }];
}

/** A router that takes its clients on loopback must still be reached where it says. */
function raftHost(host: string, ownUrl: string): string {
  if (ownUrl === "" || !isLoopback(host)) return host;
  const own = new URL(ownUrl);
  if (!isLocalAddress(own.host)) return "0.0.0.0";
  return own.hostname === "localhost" ? "127.0.0.1" : own.hostname;
}

/** With the same address, the second server would find its own node there. */
function requireDifferent(
  addresses: { readonly [name: string]: string },
): void {
  const listened = new Map<string, string>();
  for (const [name, address] of Object.entries(addresses)) {
    const other = listened.get(address);
    if (other !== undefined && !address.endsWith(":0")) {
      throw invalidArgument(name, `must differ from "${other}"`, address);
    }
    listened.set(address, name);
  }
}
