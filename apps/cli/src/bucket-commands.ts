import { EXIT, Failure, plural } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import type { CommandContext } from './command-context.ts';

/** Adds `store adopt` and `store release`. */
export function addBucketCommands(store: Command, { api, print }: CommandContext): void {
  store
    .command('adopt <bucket>')
    .description(
      "take over a former cluster's history in a bucket, only after that cluster has stopped for good",
    )
    .option('--force', 'adopt although another cluster still uses the bucket; that cluster loses history')
    .action(async (bucket: string, { force = false }: { readonly force?: boolean }) => {
      const { adoptBucket } = await import('@ringwatch/backup');
      const blocks = await adoptBucket(api(), bucket, force);
      print({ bucket, blocks }, `adopted ${plural(blocks, 'block')}\n`);
    });

  store
    .command('release <bucket>')
    .description('give up the history in a bucket that no route uses; its objects stay')
    .option('-y, --yes', 'confirm that queries lose this history')
    .action(async (bucket: string, { yes = false }: { readonly yes?: boolean }) => {
      if (!yes)
        throw new Failure(
          `queries would lose the history in the bucket "${bucket}"; pass --yes to confirm`,
          EXIT.usage,
        );
      const { releaseBucket } = await import('@ringwatch/backup');
      const blocks = await releaseBucket(api(), bucket);
      if (blocks === 0)
        throw new Failure(
          `released nothing: a route still uses the bucket "${bucket}", or it has no blocks; ` +
            'check its name, and remove it from the routes first',
        );
      print({ bucket, blocks }, `released ${plural(blocks, 'block')}\n`);
    });
}
