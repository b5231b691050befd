import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Session buckets',
  goal: 'Expire thousands of idle sessions on time with a single timer.',
  file: 'expiry-queue.ts',
  effortMinutes: [45, 90],
  after: [],
  points: 33,
  simulations: ['session-expires-takes-ephemerals'],
  gaps: [
    {
      id: '11.1',
      title: 'Mapping a time to a bucket',
      hints: [
        'Draw a timeline with intervals of 1000 ms. Which interval contains 1500? Which contains 2000, given that an interval includes its start and excludes its end?',
        'Count the intervals that have completely elapsed at that time. The bucket is the end of the next interval.',
        'Dividing and rounding down gives the number of elapsed intervals. Add one and multiply by the width. Watch out for operators that truncate to 32 bits.',
      ],
    },
    {
      id: '11.2',
      title: 'Touching an element',
      hints: [
        "`buckets` maps a due time to its bucket, and `bucketOf` maps an element to its bucket's due time. The two must be consistent when update returns.",
        'There are three cases: the element stays in its bucket, moves to another one, or is new. The first is the most common, and needs no work.',
        'The doc comment describes a rare case: an element that is in no bucket may be expiring right now. It is then in `expiring`, and it is too late to renew it.',
      ],
    },
    {
      id: '11.3',
      title: 'Removing an element',
      hints: [
        'Remove the element from both maps. Its bucket may contain other elements.',
        'An element that is in no bucket may still be in `expiring` if it has been polled but not yet reported. In that case, remove it from there.',
      ],
    },
    {
      id: '11.4',
      title: 'Polling one bucket',
      hints: [
        'nextBucketMs is the due time of the next bucket. If the caller has overslept, `nowMs` is already past that time.',
        'After you poll a bucket, the next one is due one interval later. If you skipped to the bucket after the current time, what would happen to those in between?',
        'The returned elements must be removed from both `buckets` and `bucketOf`. Often no bucket exists for that time at all.',
      ],
    },
    {
      id: '11.5',
      title: 'Expiring all due buckets',
      hints: [
        'Keep the batch in `expiring` while you report it, so that the other methods can see it: remove deletes an element from it (11.3), and update returns false for an element in it (11.2). This is the first gap that exercises those two cases.',
        'It is safe to delete from a Set while iterating over it: elements deleted before their turn are not visited. Delete each element from `expiring` before you report it, so that the callback can add it again.',
        'waitMs tells you whether another bucket is due. After a long pause there can be hundreds of thousands, so use a loop: one recursive call per bucket overflows the stack.',
      ],
    },
  ],
});
