/** Flags of every command: routers, connection, output. */
import { commonFlags, type Flag } from "./arguments/flags.ts";
import { outputs } from "./output.ts";

/** Router address if none is given. */
export const routerDefault = "127.0.0.1:50051";

export const globalFlags: readonly Flag[] = [
  {
    name: "router",
    value: "URL,…",
    variable: "CONVEYOR_ROUTER",
    options: ["url", "routers"],
    help: `routers of the cluster (default: ${routerDefault})`,
  },
  {
    name: "data-dir",
    value: "DIR",
    help: 'use no router, but the state that "once" keeps in this directory',
  },
  {
    name: "access-dir",
    value: "DIR",
    variable: "CONVEYOR_ACCESS_DIR",
    help: 'folder of "access init", for https addresses (default: ./access)',
  },
  {
    name: "tls-ca",
    value: "FILE",
    variable: "CONVEYOR_TLS_CA",
    options: ["tls", "tls.ca", "tls.caFile"],
    help: "trusted authorities, PEM (default: the runtime's)",
  },
  {
    name: "tls-cert",
    value: "FILE",
    variable: "CONVEYOR_TLS_CERT",
    options: ["tls", "tls.cert", "tls.certFile"],
    help: "client certificate chain, PEM",
  },
  {
    name: "tls-key",
    value: "FILE",
    variable: "CONVEYOR_TLS_KEY",
    options: ["tls", "tls.key", "tls.keyFile"],
    help: "private key of the certificate, PEM",
  },
  {
    name: "tls-server-name",
    value: "NAME",
    variable: "CONVEYOR_TLS_SERVER_NAME",
    options: ["tls", "tls.serverName"],
    help: "name that the router's certificate must have (default: the host)",
  },
  {
    name: "bearer-token",
    value: "TOKEN",
    variable: "CONVEYOR_BEARER_TOKEN",
    options: ["bearerToken"],
    help: "sent with every call; the variable keeps it out of process lists",
  },
  {
    name: "timeout-ms",
    value: "MS",
    variable: "CONVEYOR_TIMEOUT_MS",
    options: ["timeoutMs", "connectTimeoutMs"],
    help: "timeout of connecting and of each call (default: 3000 and 30000)",
  },
  {
    name: "output",
    short: "o",
    value: "FORM",
    choices: outputs,
    help: `${outputs.join(", ")}`,
  },
  ...commonFlags,
];

/** The same flags for a call to a service. Their variables are its own: CONVEYOR_SERVICE_BEARER_TOKEN. */
export const serviceFlags: readonly Flag[] = globalFlags.map((flag) =>
  flag.variable && /^(tls|bearer)-/.test(flag.name)
    ? { ...flag, variable: flag.variable.replace("_", "_SERVICE_") }
    : flag
);
