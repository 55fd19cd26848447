/* Forwards plain RTP at the tc hooks of a network interface.
 *
 * `observe` keeps the headers of the last packet that a media worker has sent from each port. `forward` sends a stream's
 * next packets with those headers, while the worker's grant lasts, and logs each of them for the worker. Any other packet
 * goes on to its socket. */
#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/pkt_cls.h>

#define SECTION(name) __attribute__((section(name), used))
#define INLINE static inline __attribute__((always_inline))
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
#define BE16(value) __builtin_bswap16(value)
#define BE32(value) __builtin_bswap32(value)
#else
#define BE16(value) (value)
#define BE32(value) (value)
#endif

enum {
    LOG_MAX = 64,
    /* The longest IP packet. Every path carries it without fragments. */
    PACKET_MAX = 1280,
    /* The largest step in the sequence numbers. A larger one may be a restart, which the worker judges. */
    STEP_MAX = 16,
    LOOPBACK_INDEX = 1,
    UDP = 17,
    /* RTP version 2 without padding, extension or CSRC. */
    PLAIN_RTP = 0x80,
    MARKER = 0x80,
};

static void *(*const lookup)(void *, const void *) = (void *)BPF_FUNC_map_lookup_elem;
static long (*const load)(const void *, __u32, void *, __u32) = (void *)BPF_FUNC_skb_load_bytes;
static long (*const store)(void *, __u32, const void *, __u32, __u64) = (void *)BPF_FUNC_skb_store_bytes;
static __s64 (*const difference)(const void *, __u32, const void *, __u32, __u32) = (void *)BPF_FUNC_csum_diff;
static long (*const adjust_ip_sum)(void *, __u32, __u64, __u64, __u64) = (void *)BPF_FUNC_l3_csum_replace;
static long (*const adjust_udp_sum)(void *, __u32, __u64, __u64, __u64) = (void *)BPF_FUNC_l4_csum_replace;
static long (*const redirect)(__u32, __u64) = (void *)BPF_FUNC_redirect;
static __u64 (*const boot_ns)(void) = (void *)BPF_FUNC_ktime_get_boot_ns;
static long (*const lock)(struct bpf_spin_lock *) = (void *)BPF_FUNC_spin_lock;
static long (*const unlock)(struct bpf_spin_lock *) = (void *)BPF_FUNC_spin_unlock;

/* An IPv6 address, or an IPv4 address that is mapped to one. */
struct address {
    __be32 words[4];
};

union ip {
    struct {
        __u8 version, class;
        __be16 length, id, fragment;
        __u8 hops, protocol;
        __be16 sum;
        __be32 source, destination;
    } v4;
    struct {
        __be32 flow;
        __be16 length;
        __u8 protocol, hops;
        struct address source, destination;
    } v6;
};

/* The headers of UDP and RTP. */
struct head {
    __be16 source, destination, length, sum;
    __u8 version, type;
    __be16 sequence;
    __be32 timestamp, ssrc;
};

struct packet {
    union ip ip;
    struct head head;
    __u32 is_ipv6;
};

/* How a packet has left the machine: after routing, packet filter and NAT. */
struct departure {
    struct packet packet;
    __u32 interface, priority, mark;
    __u8 ethernet[16];
};

struct path {
    struct bpf_spin_lock lock;
    struct departure last;
};

/* src/grant.rs has the same layout. All numbers are in host order. */
struct grant {
    struct bpf_spin_lock lock;
    __u32 is_open, count;
    __u32 until_us_low, until_us_high;
    struct address source;
    __u32 source_port, sink_slot;
    /* The last packet that the worker has received, and the same as it has sent it. */
    struct {
        __u32 type, sequence, timestamp, ssrc;
    } received, sent;
    __u32 highest;
    struct entry {
        __u32 before_deadline_us, timestamp;
        /* The marker bit, 15 bits of length, and the sequence number. */
        __u32 rest;
    } log[LOG_MAX];
};

/* Each map has a slot for each even port. The loader sets their sizes. */
#define MAP(name, content)                \
    struct {                              \
        int (*type)[BPF_MAP_TYPE_ARRAY];  \
        int (*max_entries)[1];            \
        __u32 *key;                       \
        content *value;                   \
    } name SECTION(".maps")

MAP(grants, struct grant);
/* The `until_us_low` of a grant that the worker has taken back. It cannot write to the grant without erasing the log. */
MAP(revoked, __u32);
/* The node has no access to this map, so it cannot send where its sockets could not. */
MAP(paths, struct path);

/* The loader sets these. A node that listens on all addresses has 0. */
volatile const __u32 first_slot = 0;
volatile const __be32 local_ipv4 = 0;
volatile const __be32 local_ipv6[4] = {0};

char _license[] SECTION("license") = "MIT";

INLINE __u32 ip_length(const struct packet *packet) {
    return packet->is_ipv6 ? sizeof packet->ip.v6 : sizeof packet->ip.v4;
}

/* Reads a whole UDP datagram that is not RTCP. A VLAN's packets pass again at the VLAN's own interface. */
INLINE int parse(struct __sk_buff *skb, struct packet *packet) {
    __u32 length;
    if (skb->vlan_present || skb->gso_segs > 1) return 0;
    if (skb->protocol == BE16(ETH_P_IP)) {
        if (load(skb, ETH_HLEN, &packet->ip.v4, sizeof packet->ip.v4) || packet->ip.v4.protocol != UDP) return 0;
        if (packet->ip.v4.version != 0x45 || packet->ip.v4.fragment & BE16(0x3fff)) return 0;
        length = BE16(packet->ip.v4.length);
    } else if (skb->protocol == BE16(ETH_P_IPV6)) {
        if (load(skb, ETH_HLEN, &packet->ip.v6, sizeof packet->ip.v6) || packet->ip.v6.protocol != UDP) return 0;
        packet->is_ipv6 = 1;
        length = sizeof packet->ip.v6 + BE16(packet->ip.v6.length);
    } else {
        return 0;
    }
    if (load(skb, ETH_HLEN + ip_length(packet), &packet->head, sizeof packet->head)) return 0;
    __u32 udp_length = BE16(packet->head.length);
    int is_whole = udp_length >= sizeof packet->head && length == ip_length(packet) + udp_length;
    int is_rtcp = packet->head.type >= 192 && packet->head.type <= 223;
    return is_whole && ETH_HLEN + length <= skb->len && !is_rtcp;
}

INLINE int is_local(const struct packet *packet, __be32 ipv4, const struct address *ipv6) {
    if (!packet->is_ipv6) return !local_ipv4 || ipv4 == local_ipv4;
    const __be32 *words = ipv6->words;
    return !(local_ipv6[0] | local_ipv6[1] | local_ipv6[2] | local_ipv6[3]) ||
           (words[0] == local_ipv6[0] && words[1] == local_ipv6[1] && words[2] == local_ipv6[2] &&
            words[3] == local_ipv6[3]);
}

/* The slot of an odd port, or of one outside the range, is in no map. */
INLINE __u32 slot_of(__be16 port) {
    return BE16(port) % 2 ? ~0u : BE16(port) / 2 - first_slot;
}

/* Linux 6.1 refuses a narrow write to a zeroed stack slot without CAP_PERFMON, so the fields go straight to the map. */
SECTION("classifier") int observe(struct __sk_buff *skb) {
    struct packet packet = {0};
    __u8 ethernet[16] __attribute__((aligned(8))) = {0};
    if (skb->ingress_ifindex || !parse(skb, &packet) || packet.head.version != PLAIN_RTP) return TC_ACT_UNSPEC;
    __u32 slot = slot_of(packet.head.source);
    struct path *path = lookup(&paths, &slot);
    if (!path || !is_local(&packet, packet.ip.v4.source, &packet.ip.v6.source)) return TC_ACT_UNSPEC;
    if (load(skb, 0, ethernet, ETH_HLEN)) return TC_ACT_UNSPEC;
    struct departure *last = &path->last;
    lock(&path->lock);
    /* A packet passes again at each lower interface. */
    if (last->packet.head.sequence != packet.head.sequence || last->packet.head.ssrc != packet.head.ssrc) {
        last->packet = packet;
        last->interface = skb->ifindex;
        last->priority = skb->priority;
        last->mark = skb->mark;
        __builtin_memcpy(last->ethernet, ethernet, ETH_HLEN);
    }
    unlock(&path->lock);
    return TC_ACT_UNSPEC;
}

INLINE int has_source(const struct grant *grant, const struct packet *packet) {
    const __be32 *granted = grant->source.words, *words = packet->ip.v6.source.words;
    if (BE16(packet->head.source) != grant->source_port) return 0;
    if (!packet->is_ipv6) return granted[2] == BE32(0xffff) && granted[3] == packet->ip.v4.source;
    return granted[0] == words[0] && granted[1] == words[1] && granted[2] == words[2] && granted[3] == words[3];
}

/* A gap before the first packet may be one that still waits in the worker's socket. */
INLINE int continues(const struct grant *grant, const struct head *head) {
    __u16 step = BE16(head->sequence) - grant->highest;
    return head->version == PLAIN_RTP && (head->type & (MARKER - 1u)) == grant->received.type &&
           BE32(head->ssrc) == grant->received.ssrc && step >= 1 && step <= (grant->count ? STEP_MAX : 1);
}

/* Whether the worker's packet has left. Then this one does not overtake it, and may go the same way. */
INLINE int has_left(const struct grant *grant, const struct head *head) {
    return BE32(head->ssrc) == grant->sent.ssrc && BE16(head->sequence) == grant->sent.sequence &&
           BE32(head->timestamp) == grant->sent.timestamp;
}

/* The loopback interface accepts a local source address only in a packet that has come by it. */
INLINE int fits(const struct __sk_buff *skb, const struct packet *packet, const struct departure *way) {
    return way->packet.is_ipv6 == packet->is_ipv6 && ip_length(packet) + BE16(packet->head.length) <= PACKET_MAX &&
           (way->interface != LOOPBACK_INDEX || skb->ifindex == LOOPBACK_INDEX);
}

/* Without CAP_PERFMON, the verifier accepts no sum that points at the lock, and no index that only some branches know. */
INLINE struct entry *next_entry(struct grant *grant) {
    struct entry *log = grant->log;
    __asm__ volatile("" : "+r"(log));
    return log + *(volatile __u32 *)&grant->count % LOG_MAX;
}

/* Gives the packet the headers in `way`. The checksums are adjusted, so a damaged packet stays damaged. */
INLINE int rewrite(struct __sk_buff *skb, const struct packet *packet, struct departure *way) {
    const union ip *old = &packet->ip;
    union ip *new = &way->packet.ip;
    struct head *head = &way->packet.head;
    __u32 udp = ETH_HLEN + ip_length(packet), udp_sum = udp + __builtin_offsetof(struct head, sum);
    __u32 addresses;
    long failed = store(skb, 0, way->ethernet, ETH_HLEN, 0);
    if (packet->is_ipv6) {
        new->v6.length = old->v6.length;
        addresses = difference(&old->v6.source, 2 * sizeof old->v6.source, &new->v6.source, 2 * sizeof old->v6.source, 0);
        failed |= store(skb, ETH_HLEN, new, sizeof new->v6, 0);
    } else {
        new->v4.length = old->v4.length;
        new->v4.sum = old->v4.sum;
        new->v4.id = head->sequence;
        addresses = difference(&old->v4.source, 2 * sizeof old->v4.source, &new->v4.source, 2 * sizeof old->v4.source, 0);
        __u32 change = difference(old, sizeof old->v4, new, sizeof new->v4, 0);
        failed |= store(skb, ETH_HLEN, new, sizeof new->v4, 0);
        failed |= adjust_ip_sum(skb, ETH_HLEN + __builtin_offsetof(union ip, v4.sum), 0, change, 0);
    }
    head->length = packet->head.length;
    head->sum = packet->head.sum;
    __u32 change = difference(&packet->head, sizeof *head, head, sizeof *head, 0);
    failed |= store(skb, udp, head, sizeof *head, 0);
    failed |= adjust_udp_sum(skb, udp_sum, 0, addresses, BPF_F_MARK_MANGLED_0 | BPF_F_PSEUDO_HDR);
    failed |= adjust_udp_sum(skb, udp_sum, 0, change, BPF_F_MARK_MANGLED_0);
    skb->priority = way->priority;
    skb->mark = way->mark;
    return !failed;
}

SECTION("classifier") int forward(struct __sk_buff *skb) {
    struct packet packet = {0};
    if (skb->pkt_type != PACKET_HOST || !parse(skb, &packet)) return TC_ACT_UNSPEC;
    __u32 slot = slot_of(packet.head.destination);
    struct grant *grant = lookup(&grants, &slot);
    if (!grant || !grant->is_open || !is_local(&packet, packet.ip.v4.destination, &packet.ip.v6.destination)) {
        return TC_ACT_UNSPEC;
    }
    __u32 sink_slot = grant->sink_slot;
    volatile const __u32 *revocation = lookup(&revoked, &slot);
    struct path *path = lookup(&paths, &sink_slot);
    if (!revocation || !path) return TC_ACT_UNSPEC;
    __u64 now_us = boot_ns() / 1000;
    lock(&path->lock);
    struct departure way = path->last;
    unlock(&path->lock);

    const struct head *head = &packet.head;
    struct head *out = &way.packet.head;
    lock(&grant->lock);
    __u64 until_us = (__u64)grant->until_us_high << 32 | grant->until_us_low;
    int is_granted = grant->is_open && *revocation != grant->until_us_low && now_us < until_us &&
                     grant->count < LOG_MAX && has_source(grant, &packet) && continues(grant, head) &&
                     has_left(grant, out) && fits(skb, &packet, &way);
    /* After one packet has gone to the worker, all do, so that they stay in order. */
    grant->is_open = is_granted;
    if (is_granted) {
        __u32 sequence = BE16(head->sequence), timestamp = BE32(head->timestamp), marker = head->type & MARKER;
        __u32 length = BE16(head->length) - __builtin_offsetof(struct head, version);
        *next_entry(grant) = (struct entry){until_us - now_us, timestamp, marker << 24 | length << 16 | sequence};
        grant->count++;
        grant->highest = sequence;
        out->type = marker | grant->sent.type;
        out->sequence = BE16((__u16)(sequence - grant->received.sequence + grant->sent.sequence));
        out->timestamp = BE32(timestamp - grant->received.timestamp + grant->sent.timestamp);
    }
    unlock(&grant->lock);
    if (!is_granted) return TC_ACT_UNSPEC;
    return rewrite(skb, &packet, &way) ? redirect(way.interface, 0) : TC_ACT_SHOT;
}
