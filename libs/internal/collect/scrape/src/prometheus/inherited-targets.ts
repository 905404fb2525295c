/**
 * Carries the targets of a source across a reload that replaces the source.
 *
 * 1. A target stays until the source that now covers its namespace, service, file, name or URL has read it.
 * 2. A target that no source covers stays until each source has responded or failed, because it may be
 *    moving to another kind of discovery.
 */
import type { Labels } from '@ringwatch/metrics';
import { WHOLE_SOURCE, type SourceState } from '../discovery/polling.ts';
import { redactUrl } from '../target.ts';
import type { TargetSource } from './read-sources.ts';

export interface SourceResult {
  readonly config: TargetSource;
  /** Undefined until the source has responded or failed. */
  found?: SourceState;
}

export interface InheritedTarget {
  /** The result of {@link identifyOrigin} for the replaced source. */
  readonly origin: string;
  readonly labels: Labels;
}

export function inheritTargets({ config, found }: SourceResult): InheritedTarget[] {
  const origin = identifyOrigin(config);
  return (found?.targets ?? []).map((labels) => ({ origin, labels }));
}

/** Returns the inherited targets that stay. */
export function filterAwaited(
  inherited: readonly InheritedTarget[],
  sources: readonly SourceResult[],
): InheritedTarget[] {
  if (inherited.length === 0) return [];
  const isPending = sources.some(({ found }) => found === undefined);
  const scopes = sources.map(({ config, found }) => ({
    origin: identifyOrigin(config),
    covers: compileScope(config),
    unanswered: new Set(found === undefined ? [WHOLE_SOURCE] : found.unanswered),
  }));
  return inherited.filter(({ origin, labels }) => {
    const successors = scopes.filter((scope) => scope.origin === origin && scope.covers(labels));
    if (successors.length === 0) return isPending;
    const part = labels['__meta_filepath'] ?? labels['__meta_consul_service'] ?? WHOLE_SOURCE;
    return successors.some(({ unanswered }) => unanswered.has(WHOLE_SOURCE) || unanswered.has(part));
  });
}

/** Credentials, intervals and filters are not part of the origin. */
function identifyOrigin(source: TargetSource): string {
  switch (source.kind) {
    case 'static':
    case 'file':
      return source.kind;
    case 'dns':
      return `dns ${source.name}`;
    case 'http':
      return `http ${redactUrl(source.url)}`;
    case 'consul':
      return `consul ${redactUrl(source.url)} ${new URLSearchParams(source.query).get('dc') ?? ''}`;
    case 'kubernetes':
      return `kubernetes ${redactUrl(source.url)} ${source.role}`;
  }
}

function compileScope(source: TargetSource): (labels: Labels) => boolean {
  if (source.kind === 'static') {
    const addresses = new Set(source.targets.map((labels) => labels['__address__']));
    return (labels) => addresses.has(labels['__address__']);
  }
  if (source.kind === 'consul' && source.services.length > 0)
    return (labels) => source.services.includes(labels['__meta_consul_service'] ?? '');
  if (source.kind === 'kubernetes' && typeof source.namespace === 'string' && source.namespace !== '')
    return (labels) => labels['__meta_kubernetes_namespace'] === source.namespace;
  return () => true;
}
