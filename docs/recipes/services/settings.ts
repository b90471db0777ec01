import { env } from "node:process";

/** All routers, with commas between them. `conveyor dev` sets the variable. */
export const routers = (env.CONVEYOR_ROUTER ?? "http://127.0.0.1:50051")
  .split(",");

/** The address at which the routers reach this machine. */
const host = env.SERVICE_HOST ?? "127.0.0.1";

/** The options of a service. With https routers, the kit takes its token and its certificate from ./access. */
export function registered(name: string) {
  return {
    address: `${host}:0`, // any free port
    register: {
      router: routers,
      service: { name, serviceId: `${name}-${host}` },
    },
  };
}
