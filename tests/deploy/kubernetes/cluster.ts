/** One node of Kubernetes in the lab, with containerd, kube-proxy, CoreDNS and local volumes. */
import { stringify } from "yaml";
import { until } from "../../fixtures/time/until.ts";
import { buildah, buildImage, buildPause } from "./images.ts";
import { daemon, home, kubeconfig, sh, succeeds } from "./programs.ts";
import { requireProtections } from "./protections.ts";

export interface Network {
  /** The address of the node, at which the test's own servers listen too. */
  readonly node: string;
  readonly pods: string;
  readonly services: string;
}

export const ipv4: Network = {
  node: "10.71.0.1",
  pods: "10.71.0.0/24",
  services: "10.72.0.0/24",
};
export const ipv6: Network = {
  node: "fd71::1",
  pods: "fd71::/112",
  services: "fd72::/112",
};

/** The name of the node for pods. */
export const outside = "outside.test";

const folder = "/var/lib/cluster";
const volumeCount = 24;

export class Cluster {
  private constructor(readonly network: Network, readonly image: string) {}

  static async start(network: Network): Promise<Cluster> {
    requireProtections();
    const { node, pods, services } = network;
    const flags = network === ipv6 ? "nodad" : "";
    await sh(`mkdir -p ${folder}/cni
      ip link add pods address 02:00:00:00:71:01 type bridge
      ip address add ${node}/${pods.split("/")[1]} dev pods ${flags}
      ip link set pods up
      # A bridge without a port is down, and IPv6 does not use its address.
      ip link add plug master pods up type veth peer socket; ip link set socket up
      ip route add ${services} dev pods
      sysctl --write net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1`);
    const [pause, image] = [await buildPause(), await buildImage()];
    await Promise.all([
      startRuntime(network, pause).then(() => load(pause, image)),
      startControlPlane(network),
    ]);
    await startNode(network);
    return new Cluster(network, image);
  }

  /** Resolves with the name of the image. */
  async loadRelease(release: string): Promise<string> {
    const image = await buildImage(release);
    await load(image);
    return image;
  }
}

/** `kubectl apply` for objects. */
export function apply(items: readonly object[], flags = ""): Promise<string> {
  const list = { apiVersion: "v1", kind: "List", items };
  return sh(`kubectl apply ${flags} -f -`, JSON.stringify(list));
}

export function hostOf(address: string): string {
  return address.includes(":") ? `[${address}]` : address;
}

function write(name: string, text: string): string {
  Deno.writeTextFileSync(`${folder}/${name}`, text);
  return `${folder}/${name}`;
}

/** Gives images of Buildah to the node. */
export async function load(...images: string[]): Promise<void> {
  for (const image of images) {
    await sh(`archive=$(mktemp --dry-run --tmpdir=/var/tmp)
      ${buildah} push --quiet ${image} docker-archive:$archive:${image}
      ctr --namespace k8s.io images import $archive; rm $archive`);
  }
}

async function startRuntime(network: Network, pause: string): Promise<void> {
  const { node, pods, services } = network;
  const ipam = {
    type: "host-local",
    ranges: [[{ subnet: pods, gateway: node }]],
    routes: [{ dst: services, gw: node }],
  };
  const plugins = [{ type: "bridge", bridge: "pods", hairpinMode: true, ipam }];
  write(
    "cni/pods.conflist",
    JSON.stringify({ cniVersion: "1.0.0", name: "pods", plugins }),
  );
  // Root may lack the capability to lower an OOM score.
  const settings = `version = 2
    [plugins."io.containerd.grpc.v1.cri"]
    sandbox_image = "${pause}"
    disable_apparmor = true
    restrict_oom_score_adj = true
    [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "${home}/runtime/usr/lib/cni"
    conf_dir = "${folder}/cni"`;
  daemon("containerd", `--config=${write("containerd.toml", settings)}`);
  await until(() => succeeds("ctr version"), 500);
}

async function startControlPlane({ node, services }: Network): Promise<void> {
  const token = crypto.randomUUID(), key = `${folder}/accounts.key`;
  await sh(`openssl genrsa -out ${key} 2048`);
  const cluster = {
    server: `https://${hostOf(node)}:6443`,
    "certificate-authority": `${folder}/apiserver.crt`,
  };
  const name = "lab";
  Deno.writeTextFileSync(
    kubeconfig,
    stringify({
      apiVersion: "v1",
      kind: "Config",
      clusters: [{ name, cluster }],
      users: [{ name, user: { token } }],
      contexts: [{ name, context: { cluster: name, user: name } }],
      "current-context": name,
    }),
    { mode: 0o600 },
  );
  daemon("etcd", `--data-dir=${folder}/etcd`, "--unsafe-no-fsync");
  daemon(
    "kube-apiserver",
    `--advertise-address=${node}`,
    `--bind-address=${node}`,
    `--cert-dir=${folder}`,
    "--etcd-servers=http://127.0.0.1:2379",
    "--kubelet-preferred-address-types=InternalIP",
    "--service-account-issuer=lab",
    `--service-account-key-file=${key}`,
    `--service-account-signing-key-file=${key}`,
    `--service-cluster-ip-range=${services}`,
    `--token-auth-file=${write("users.csv", `${token},lab,1,system:masters`)}`,
  );
  await until(() => succeeds("kubectl get --raw /readyz"), 1_000);
  const flags = [
    `--kubeconfig=${kubeconfig}`,
    "--leader-elect=false",
    "--secure-port=0",
  ];
  daemon("kube-controller-manager", ...flags);
  // If the scheduler misses that a claim was bound, the pod waits this long. The default is five minutes.
  const retry = "--pod-max-in-unschedulable-pods-duration=5s";
  daemon("kube-scheduler", ...flags, retry);
}

async function startNode({ node }: Network): Promise<void> {
  const kubelet = stringify({
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    authentication: {
      anonymous: { enabled: true },
      webhook: { enabled: false },
    },
    authorization: { mode: "AlwaysAllow" },
    clusterDNS: [node],
    clusterDomain: "cluster.local",
    resolvConf: "",
    // The disk is the machine's, and may be nearly full.
    evictionHard: { "nodefs.available": "1Mi" },
    imageGCHighThresholdPercent: 100,
    oomScoreAdj: 0,
    // The time until a pod sees a changed ConfigMap or Secret. The default is a minute.
    syncFrequency: "5s",
    volumePluginDir: `${folder}/plugins`,
  });
  const login = `--kubeconfig=${kubeconfig}`;
  daemon(
    "kubelet",
    login,
    `--config=${write("kubelet.yaml", kubelet)}`,
    `--node-ip=${node}`,
  );
  // The size of the table of connections is the whole kernel's, and 0 leaves it alone.
  daemon(
    "kube-proxy",
    login,
    "--conntrack-max-per-core=0",
    "--masquerade-all",
    "--oom-score-adj=0",
  );
  const zones = `cluster.local {
      kubernetes {
        kubeconfig ${kubeconfig} lab
      }
      cache 5
    }
    ${outside} {
      hosts {
        ${node} ${outside}
      }
    }
    . {
      template ANY ANY {
        rcode NXDOMAIN
      }
    }`;
  daemon("coredns", `-conf=${write("Corefile", zones)}`);
  await apply(Array.from({ length: volumeCount }, (_, at) => volume(at)));
  await until(
    () =>
      succeeds(`kubectl wait --for=condition=Ready node/lab
        kubectl get serviceaccount default`),
    1_000,
  );
}

/** A volume serves one claim, and is not used again. */
function volume(number: number): object {
  const path = `${folder}/volumes/${number}`;
  // As on a new disk.
  Deno.mkdirSync(`${path}/lost+found`, { recursive: true, mode: 0o700 });
  const anyNode = { key: "kubernetes.io/hostname", operator: "Exists" };
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: `disk-${number}` },
    spec: {
      accessModes: ["ReadWriteOnce"],
      capacity: { storage: "10Gi" },
      local: { path },
      nodeAffinity: {
        required: { nodeSelectorTerms: [{ matchExpressions: [anyNode] }] },
      },
    },
  };
}
