/** Decides whether the owner has sent a request itself, and not a program that acts for someone else. */
import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { isOwnerSocket } from '@ringwatch/kernel/system';
import { hostRefusal } from './host-guard.ts';

const FORWARDING_HEADER = /^(forwarded|via|x-forwarded-.*|x-real-ip)$/;
/** Scrapes, checks, probes and notifications go to addresses that others may choose, as in a redirect. */
const OWN_USER_AGENT = /^ringwatch(-agent)?$/;

/** The headers are checked for each request, because a proxy reuses its connections for many clients. */
export function isOwnerRequest(socket: Socket, headers: IncomingHttpHeaders): boolean {
  if (Object.keys(headers).some((name) => FORWARDING_HEADER.test(name))) return false;
  if (OWN_USER_AGENT.test(headers['user-agent'] ?? '')) return false;
  const hasLoopbackName = hostRefusal('127.0.0.1', headers.host) === undefined;
  return hasLoopbackName && isOwnerSocket(socket);
}
