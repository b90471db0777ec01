/** The routers of one StatefulSet, as an operator sees them through kubectl and Helm. */
import { assertEquals } from "@std/assert";
import { until } from "../../fixtures/time/until.ts";
import { sh } from "./programs.ts";

export interface Pod {
  readonly name: string;
  readonly uid: string;
  readonly address: string;
  readonly isReady: boolean;
  /** How often kubelet has started its container again. */
  readonly restarts: number;
}

export interface Member {
  readonly id: number;
  readonly address: string;
  readonly votes: boolean;
}

/** The time for a pod to stop, start and become ready, on a busy machine. */
export const podMsMax = 150_000;

export class Routers {
  /** The values of the latest `upgrade`. */
  values: Readonly<Record<string, unknown>> = {};

  /** `name` is what the chart makes of `release`. */
  constructor(
    readonly namespace: string,
    readonly release: string,
    readonly name: string,
  ) {}

  kubectl(line: string, input?: string): Promise<string> {
    return sh(`kubectl --namespace ${this.namespace} ${line}`, input);
  }

  /** Runs a command in the pod with this number. */
  exec(pod: number, line: string, input?: string): Promise<string> {
    return this.kubectl(`exec -i ${this.name}-${pod} -- ${line}`, input);
  }

  /** Installs or upgrades the chart. `changed` replaces keys of the earlier values. */
  async upgrade(changed: object = {}, flags = ""): Promise<void> {
    this.values = { ...this.values, ...changed };
    await this.helm(`upgrade --install ${flags}`);
  }

  helm(command: string): Promise<string> {
    return sh(
      `helm ${command} ${this.release} docs/deploy/chart --namespace ${this.namespace} --values -`,
      JSON.stringify(this.values),
    );
  }

  /** Creates or replaces a Secret. */
  async setSecret(name: string, stringData: object): Promise<void> {
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name } };
    await this.kubectl("apply -f -", JSON.stringify({ ...secret, stringData }));
  }

  async pods(app: string = this.name): Promise<Pod[]> {
    const list = await this.kubectl(`get pods -l app=${app} -o json`);
    // deno-lint-ignore no-explicit-any -- the objects of Kubernetes
    return JSON.parse(list).items.map(({ metadata, status }: any): Pod => ({
      name: metadata.name,
      uid: metadata.uid,
      address: status.podIP,
      isReady: status.containerStatuses?.[0].ready === true &&
        metadata.deletionTimestamp === undefined,
      restarts: status.containerStatuses?.[0].restartCount ?? 0,
    }));
  }

  async members(pod = 1): Promise<Member[]> {
    const { nodes } = JSON.parse(
      await this.exec(pod, "conveyor nodes -o json"),
    );
    return nodes.map((node: Record<string, string>) => ({
      id: Number(node.node_id),
      address: node.address,
      votes: !/learner/i.test(node.role!),
    }));
  }

  /** Waits until exactly `count` pods exist, all ready and up to date. None may have crashed. */
  async settled(count = 3): Promise<void> {
    await this.kubectl(`rollout status statefulset/${this.name} --timeout=5m`);
    await until(async () => {
      const pods = await this.pods();
      return pods.length === count && pods.every(({ isReady }) => isReady);
    }, { pollMs: 1_000, stallMs: podMsMax });
    assertEquals((await this.pods()).filter(({ restarts }) => restarts), []);
  }

  /** Kills pods without time to drain, and deletes their volumes. */
  async loseVolumes(...pods: number[]): Promise<void> {
    const names = pods.map((pod) => `${this.name}-${pod}`);
    await this.kubectl(`delete pvc --wait=false data-${names.join(" data-")}`);
    await this.kubectl(`delete pod --now ${names.join(" ")}`);
  }

  clientsAddress(): Promise<string> {
    return this.kubectl(
      `get service ${this.name}-clients -o jsonpath={.spec.clusterIP}`,
    );
  }
}
