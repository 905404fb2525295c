/** Brokers that support no cluster version in which this release serves. */
import { CLUSTER_VERSION_MIN, type MemberProfile } from '@ringwatch/cluster';
import { Fault } from '@ringwatch/kernel';

export function isOutdated({ version }: MemberProfile): boolean {
  return version < CLUSTER_VERSION_MIN;
}

export function outdatedPeerFault({ addresses, version }: MemberProfile): Fault {
  const pods = 'app.kubernetes.io/name=ringwatch,app.kubernetes.io/component=broker';
  const detail =
    `cannot start beside the broker at ${addresses.cluster}: it runs a release before 0.5.0 (cluster ` +
    `version ${version}, minimum ${CLUSTER_VERSION_MIN}). The data of this broker is unchanged. Stop all ` +
    'brokers, install this release on each, and start them again. After "helm upgrade", run ' +
    `"kubectl --namespace NAMESPACE delete pods --selector ${pods}". After "ringwatch deploy", run ` +
    '"push.sh --together"';
  return new Fault('failed_precondition', detail, { reason: 'outdated_peer' });
}
