import { Feed } from "../../lib/daemon/store/feed";
import type { Store } from "../../lib/etcd/interface";

/** `subscribe` for an election. A daemon uses the feed of its records instead. */
export function keyFeed(store: Store, prefix: string): (listener: () => void) => () => void {
  return (listener) => {
    const feed = new Feed({ store, prefix, onRange: listener, onChange: listener });
    feed.start();
    return () => void feed.stop();
  };
}
