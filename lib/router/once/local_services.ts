/** Gives a router without ports all services. A plain run of `once` does not load them. */
import { notAccepted } from "../../base/errors.ts";
import { startServices } from "../start/start_services.ts";
import { forExit, LocalRouter } from "./local_router.ts";

const unreachable = {
  openFor: () =>
    Promise.reject(
      notAccepted("--data-dir", "this command needs a running router"),
    ),
};

export async function addServices({ parts }: LocalRouter): Promise<void> {
  const { options, node, records, server } = parts;
  const services = await startServices(
    options,
    node,
    records,
    unreachable,
  );
  services.addPublic(server);
}

/** Starts the router of a command with `--data-dir`. */
export async function startWithServices(dataDir: string): Promise<LocalRouter> {
  const router = await LocalRouter.start({ dataDir });
  try {
    await addServices(router);
    return router;
  } catch (error) {
    await router.close();
    throw forExit(error);
  }
}
