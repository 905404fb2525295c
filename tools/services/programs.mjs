// The programs of the catalog, in the forms that specs use. An unavailable program yields `{ reason }`.
import { findProgram, readVersion } from './find-program.mjs';

export const ensureRedis = () => findProgram('redis');
export const ensureConsul = () => findProgram('consul');
export const ensureEtcd = () => findProgram('etcd');
export const ensureAlertmanager = () => findProgram('alertmanager');
export const ensureChromium = () => findProgram('chromium');
export const ensureStrace = () => findProgram('strace');
export const ensureHelm = () => findProgram('helm');
export const ensureKubectl = () => findProgram('kubectl');
export const ensureKubernetes = () => findProgram('kubernetes');
export const ensureGxx = () => findProgram('gxx');
/** `name` is `prometheus` or `victoria-metrics`. Benchmarks outside the workspace call it too. */
export const ensurePrometheusProgram = (name) => findProgram(name);

/** `{ paths, versions }` of the commands of Prometheus and VictoriaMetrics. `versions` is a line to print. */
export async function ensurePrometheusPrograms() {
  const paths = {};
  const versions = [];
  for (const name of ['prometheus', 'victoria-metrics']) {
    const program = await ensurePrometheusProgram(name);
    if (program.reason !== undefined) return program;
    Object.assign(paths, program.paths);
    versions.push(`${name} ${readVersion(name, program.path)}`);
  }
  return { paths, versions: versions.join(', ') };
}

/** `{ compiler, linker }` for WebAssembly. */
export async function ensureWasmCompiler() {
  const clang = await findProgram('clang');
  if (clang.reason !== undefined) return clang;
  return { compiler: clang.paths['clang++-14'], linker: clang.paths['wasm-ld-14'] };
}

/** The programs that validate the deployment files. */
export async function ensureDeploymentTools() {
  return {
    systemdAnalyze: await findProgram('systemd'),
    kubectl: await findProgram('kubectl'),
    compose: await findProgram('compose'),
  };
}
