/** The messages of `DashboardService`. This entry point carries no compatibility promise. */
export type {
  DashboardVersion,
  GetDashboardHistoryReply,
  GetDashboardRequest,
  ListDashboardsReply,
  WriteDashboardReply,
  WriteDashboardRequest,
} from './gen/ringwatch/v1/config.ts';
