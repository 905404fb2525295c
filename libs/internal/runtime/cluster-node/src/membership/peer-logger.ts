import { memberNameOf, type ControlState } from '@ringwatch/cluster';
import type { Logger } from '@ringwatch/kernel';

/**
 * Adds `peerName` to the log lines whose field `peer` is a Raft node id.
 * @param state returns undefined until the control log is read.
 */
export function withPeerNames(logger: Logger, state: () => ControlState | undefined): Logger {
  const addName = (fields: object): object => {
    const members = state()?.members;
    if (members === undefined || !('peer' in fields)) return fields;
    const member = [...members.values()].find(({ nodeId }) => nodeId === fields.peer);
    return member === undefined ? fields : { peerName: memberNameOf(members, member.id), ...fields };
  };
  return {
    debug: (fields, message) => logger.debug(addName(fields), message),
    info: (fields, message) => logger.info(addName(fields), message),
    warn: (fields, message) => logger.warn(addName(fields), message),
    error: (fields, message) => logger.error(addName(fields), message),
  };
}
