/** The format of the quota nodes under `/zookeeper/quota`, which clients write and servers enforce. */
export const QUOTA_PATH = '/zookeeper/quota';

/** -1 means no limit. */
export interface StatsTrack {
  readonly count: number;
  readonly bytes: number;
  readonly countHardLimit: number;
  readonly byteHardLimit: number;
}

export const UNLIMITED: StatsTrack = { count: -1, bytes: -1, countHardLimit: -1, byteHardLimit: -1 };

/** Accepts any string, because it comes from clients. A value that is not a number means no limit. */
export function parseQuota(text: string): StatsTrack {
  const stats = { ...UNLIMITED };
  for (const pair of text.split(/[,;]+/)) {
    const [key = '', value = ''] = pair.split('=');
    if (key in stats && /^-?\d+$/.test(value)) stats[key as keyof StatsTrack] = Number(value);
  }
  return stats;
}

/** Uses Apache's format. The extra `=` makes older parsers, which do not know hard limits, stop reading there. */
export function formatQuota({ count, bytes, countHardLimit, byteHardLimit }: StatsTrack): string {
  const soft = `count=${count},bytes=${bytes}`;
  const hard = [
    ...(byteHardLimit === -1 ? [] : [`byteHardLimit=${byteHardLimit}`]),
    ...(countHardLimit === -1 ? [] : [`countHardLimit=${countHardLimit}`]),
  ];
  return hard.length === 0 ? soft : `${soft}=;${hard.join(';')}`;
}
