import { NO_DATA } from '@ringwatch/raft';
import type { RaftGroup } from '../group/raft-group.ts';
import type { GroupId } from '../peers/peer-transport.ts';
import type { Wal } from '../wal/wal.ts';
import type { Command, ThreadStatus } from './thread-protocol.ts';

type GroupCommand = Exclude<
  Extract<Command, { readonly group: GroupId }>,
  { readonly kind: 'stop' | 'remove' | 'retire' }
>;

/** Executes a command from the main thread on an open group. */
export function runGroupCommand(group: RaftGroup, command: GroupCommand, wal: Wal): unknown {
  switch (command.kind) {
    case 'snapshot':
      return group.takeSnapshot();
    case 'campaign':
      return group.campaign(command.without);
    case 'compact':
      return group.compact(command.index);
    case 'transfer':
      return group.transferLeadership(command.to);
    case 'change':
      return group.changeMembers({ ...command.change, context: NO_DATA });
    case 'status': {
      const { progress, ...status } = group.status();
      const members = [...progress].map(([id, { match, state, recentActive: isActive }]) => {
        return { id, match, state, isActive };
      });
      const log = wal.group(group.id);
      const { lastIndex } = log;
      return {
        ...status,
        progress: members,
        lastIndex,
        lastTerm: log.term(lastIndex) ?? 0,
      } satisfies ThreadStatus;
    }
  }
}
