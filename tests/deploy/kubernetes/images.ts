/** Builds the Dockerfile with Buildah, on a stand-in for Deno's image. Layers are kept between runs. */
import { hash } from "node:crypto";
import { serversFolder } from "../../fixtures/servers/server_program.ts";
import { home, sh, succeeds } from "./programs.ts";

export const buildah =
  `buildah --root ${home}/images --runroot /run/buildah --storage-driver overlay`;

/** Like Deno's entry point, it passes the words of `deno` to Deno, and runs other programs as they are. */
const entry = `#!/bin/sh
command -v "$1" >/dev/null || set -- deno "$@"
exec "$@"`;

/** The image of this checkout, or of a release. Resolves with its name. */
export async function buildImage(release?: string): Promise<string> {
  const name = `localhost/conveyor:${release ?? "new"}`;
  const folder = release ? `/var/tmp/${release}` : ".";
  if (release) {
    // The releases have a flag that Buildah refuses.
    await sh(`mkdir -p ${folder}
      git archive ${release} -- . ':!tests' | tar -x -C ${folder}
      sed -i 's/ --start-interval=1s//' ${folder}/docs/deploy/Dockerfile`);
  }
  await sh(`cd ${folder}
    ${buildah} build --layers --pull-never --from ${await buildBase()} -f docs/deploy/Dockerfile -t ${name} .
    ${buildah} rm --all; ${buildah} rmi --prune`);
  return name;
}

/** The process that holds the namespaces of a pod. */
export async function buildPause(): Promise<string> {
  await sh(`work=$(${buildah} from scratch)
    cp --parents --dereference /bin/sleep $(ldd /bin/sleep | grep -o '/[^ ]*') $(${buildah} mount $work)
    ${buildah} config --entrypoint '["/bin/sleep", "infinity"]' $work
    ${buildah} commit --quiet --rm $work localhost/pause:1`);
  return "localhost/pause:1";
}

/** `model.py`, with the Python of `.ci/servers/grpc_python` and the generated modules. */
export async function buildModel(): Promise<string> {
  const python = `${serversFolder}/grpc_python/bin/python`;
  const pathOf = (name: string) =>
    sh(`${python} -c 'import sysconfig; print(sysconfig.get_path("${name}"))'`);
  const [library, packages] = [await pathOf("stdlib"), await pathOf("platlib")];
  await sh(`work=$(${buildah} from scratch); root=$(${buildah} mount $work)
    program=$(realpath ${python})
    linked=$(ldd $program ${library}/lib-dynload/*.so ${packages}/grpc/_cython/*.so | grep -oP '/\\S+(?= \\()' | sort -u)
    tar -c --dereference --exclude={site-packages,test,'config-*','*.opt-?.pyc'} $program $linked ${library} | tar -x -C $root
    mkdir $root/app; ln -s $program $root/app/python
    cp -r ${import.meta.dirname}/model.py ${packages}/{grpc,google,typing_extensions.py} $root/app
    DENO_DIR=${home}/deno ${Deno.execPath()} run -A clients/ctl/conveyor.ts proto $root/app
    (cd $root/app; ${python} -m grpc_tools.protoc -I . conveyor/*.proto --python_out=. --grpc_python_out=.)
    ${buildah} config --user 1000 --env PATH=/app --entrypoint '["python", "/app/model.py"]' $work
    ${buildah} commit --quiet --rm $work localhost/model:1`);
  return "localhost/model:1";
}

/**
 * It has the npm packages that the build would download, but nothing that Deno makes of them.
 * A new base replaces the old one, and the images that were built on it.
 */
async function buildBase(): Promise<string> {
  const inputs = [
    Deno.version.deno,
    entry,
    await sh(`find ${home}/deno/npm -maxdepth 4 -type d | sort`),
  ];
  const name = `localhost/base:${hash("sha1", inputs.join())}`;
  if (await succeeds(`${buildah} inspect --type image ${name}`)) return name;
  await sh(
    `${buildah} rm --all
    for old in $(${buildah} images --format '{{.Name}}:{{.Tag}}' | grep -E '^localhost/(base|conveyor):'); do
      ${buildah} rmi $old
    done
    work=$(${buildah} from scratch); root=$(${buildah} mount $work)
    cp --archive ${home}/debian/. $root
    install ${Deno.execPath()} $root/usr/bin/deno
    cat >$root/usr/local/bin/entry; chmod 755 $root/usr/local/bin/entry
    install --directory --owner 1993 --group 1993 $root/deno-dir
    cp --recursive ${home}/deno/npm $root/deno-dir
    ${buildah} config --env DENO_DIR=/deno-dir/ --env DENO_USE_CGROUPS=1 \
      --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin \
      --entrypoint '["/usr/bin/tini", "--", "entry"]' $work
    ${buildah} commit --quiet --rm $work ${name}`,
    entry,
  );
  return name;
}
