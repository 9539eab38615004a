/* The table of backup/plan/plan.h, for all sources, on a model of a cluster with one topic. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "admin/restoring.h"
#include "backup/plan/objects.h"
#include "backup/plan/plan.h"
#include "base/assert.h"

enum { END = 10, POSITION = 7, ROOM = 16, ALL = 1000 };

#define OWN      RW_SETTING_IS_OWN
#define TOLD     RW_SETTING_IS_TOLD
#define BUILT_IN RW_SETTING_IS_BUILT_IN

static const enum rw_saved_records sources[] = {RW_RECORDS_ARE_COPIED, RW_RECORDS_ARE_TAKEN_UP};

static struct {
    struct rw_arena arena;
    struct rw_saved_cluster saved;
    struct rw_saved_topic was;
    struct rw_saved_partition partition;
    struct rw_saved_position saved_position;
    struct rw_restore_args args;
    struct rw_restore_plan plan;

    struct rw_present_cluster present;
    struct rw_present_topic is;
    int64_t start, end, position;
    bool has_schemas, has_rules, owns_objects;
} m;

/* ---- the model ---- */

static void *room_for(size_t size)
{
    return rw_arena_array(&m.arena, ROOM, size);
}

static void put(struct rw_known_settings *all, struct rw_known_setting setting)
{
    size_t i = 0;
    all->at = all->at ? all->at : room_for(sizeof(*all->at));
    while (i < all->n && !rw_str_eq(all->at[i].key, setting.key))
        i++;
    assert_true(i < ROOM);
    all->n += i == all->n;
    all->at[i] = setting;
    if (!setting.value.p)
        all->at[i] = all->at[--all->n];
}

static void set(struct rw_known_settings *all, const char *key, const char *value,
                enum rw_setting_origin origin)
{
    put(all, (struct rw_known_setting){rw_str(key), rw_str(value), origin});
}

static struct rw_saved_access no_access(void)
{
    struct rw_saved_access a = {room_for(sizeof(*a.acls)), room_for(sizeof(*a.quotas)),
                                room_for(sizeof(*a.users)), room_for(sizeof(*a.resources)),
                                .n_resources = 1};
    a.resources->type = RW_RESOURCE_BROKER;
    return a;
}

static void add_user(struct rw_saved_access *a, int8_t mechanism, const char *key)
{
    a->users[a->n_users++] = (struct rw_user_scram_credential_record){
        .name = rw_str("ann"), .mechanism = mechanism, .stored_key = rw_slice(key, strlen(key))};
}

/* One of each kind, all made of this word. */
static void add_access(struct rw_saved_access *a, const char *word)
{
    struct rw_pair *whose = room_for(sizeof(*whose));
    *whose = (struct rw_pair){rw_str("user"), rw_str("ann")};
    a->acls[a->n_acls++] = (struct rw_acl){RW_ON_TOPIC, RW_ACL_LITERAL, RW_OP_READ, RW_ACL_DENY,
                                           rw_str("t"), rw_str(word),   rw_str("*")};
    a->quotas[a->n_quotas++] = (struct rw_saved_quota){whose, 1, rw_str("rate"), word[0]};
    add_user(a, 1, word);
    set(&a->resources->settings, "key", word, OWN);
}

static void begin(enum rw_saved_records records)
{
    rw_arena_deinit(&m.arena);
    memset(&m, 0, sizeof(m));
    m.partition = (struct rw_saved_partition){.end = END, .floor = END};
    m.was = (struct rw_saved_topic){"t", {{1}}, 3, 1, .partitions = &m.partition};
    m.saved_position = (struct rw_saved_position){"g", .offset = POSITION};
    m.saved = (struct rw_saved_cluster){records,
                                        "first",
                                        0,
                                        &m.was,
                                        &m.saved_position,
                                        1,
                                        1,
                                        .access = no_access(),
                                        .has_alert_rules = true};
    add_access(&m.saved.access, "old");
    add_user(&m.saved.access, 2, "old");
    set(&m.was.settings, "rollway.mask.fields", "old", OWN);
    set(&m.was.settings, RW_CLOSING_KEY, "500", OWN);
    set(&m.saved.defaults, "retention.ms", "100", TOLD);
    m.is = (struct rw_present_topic){"t", .starts = &m.start, .ends = &m.end};
    m.present = (struct rw_present_cluster){.n_brokers = 3, .topics = &m.is, .access = no_access()};
    m.position = -1;
    m.args.takes_over = m.args.accepts_fewer_replicas = records == RW_RECORDS_ARE_TAKEN_UP;
}

static void make_topic(int32_t replicas)
{
    assert_false(m.is.exists);
    m.is.exists = true;
    m.is.id.b[0] = 2;
    m.is.n_partitions = 1;
    m.is.replicas = replicas;
}

static bool has(const char *key, const char *value)
{
    return rw_str_is(rw_known_own(m.is.settings, key), value);
}

static bool is_being_restored(void)
{
    return rw_is_being_restored(rw_known_own(m.is.settings, RW_CLOSING_KEY),
                                rw_known_own(m.is.settings, RW_RESTORE_PENDING_KEY));
}

static void configure(const struct rw_action *a)
{
    if (a->kind == RW_DO_CREATE)
        make_topic(m.plan.topics->replicas);
    for (size_t i = 0; i < a->settings.n; i++)
        put(a->of.type == RW_RESOURCE_TOPIC ? &m.is.settings
                                            : &m.present.access.resources->settings,
            (struct rw_known_setting){a->settings.at[i].name, a->settings.at[i].value, OWN});
}

static void set_position(const struct rw_saved_position *p)
{
    const int64_t offset =
        rw_restore_position(&m.saved, m.plan.topics, p->offset, m.position, m.end);
    m.position = offset < 0 ? m.position : offset;
}

static void act(const struct rw_action *a)
{
    struct rw_saved_access *to = &m.present.access;
    m.has_schemas |= a->kind == RW_DO_ADD_SCHEMAS;
    m.has_rules |= a->kind == RW_DO_ADD_ALERT_RULES;
    m.owns_objects |= a->kind == RW_DO_TAKE_OVER;
    for (size_t i = 0; a->kind == RW_DO_ADD_ACLS && i < a->n; i++)
        to->acls[to->n_acls++] = a->acls[i];
    if (a->kind == RW_DO_ADD_QUOTA)
        to->quotas[to->n_quotas++] = *a->quota;
    if (a->kind == RW_DO_ADD_USER)
        to->users[to->n_users++] = *a->user;
    if (a->kind == RW_DO_CREATE || a->kind == RW_DO_CONFIGURE || a->kind == RW_DO_OPEN)
        configure(a);
    if (a->kind == RW_DO_RESTART_RETENTION)
        set(&m.is.settings, RW_RESTORE_TIME_KEY, "now", OWN);
    if (a->kind == RW_DO_SET_POSITIONS)
        set_position(a->positions);
    if (a->kind == RW_DO_COPY_RECORDS || a->kind == RW_DO_TAKE_UP) {
        assert_true(m.has_schemas && to->n_acls > 0);
        assert_true(a->kind == RW_DO_TAKE_UP ? !has(RW_SOURCE_KEY, NULL) : is_being_restored());
        m.end = m.partition.end;
    }
}

/* Stops after so many actions. Returns the topic's fate. */
static enum rw_topic_fate restore(size_t n)
{
    rw_restore_plan(&m.saved, &m.present, &m.args, &m.arena, &m.plan);
    for (size_t i = 0; i < n && i < m.plan.n_actions; i++)
        act(&m.plan.actions[i]);
    return m.plan.refusal.code ? RW_TOPIC_REFUSED : m.plan.topics->fate;
}

static bool warns(const char *words)
{
    for (size_t i = 0; i < m.plan.warnings.n; i++)
        if (strstr(m.plan.warnings.at[i], words))
            return true;
    return false;
}

static void check_access(const char *word, size_t n_acls, size_t n_users)
{
    const struct rw_saved_access *a = &m.present.access;
    assert_true(a->n_acls == n_acls && a->n_users == n_users && a->n_quotas == 1);
    assert_true(a->quotas->value == word[0] && a->users->stored_key.p[0] == (uint8_t)word[0]);
    assert_true(rw_str_is(rw_known_own(a->resources->settings, "key"), word));
}

static void check_whole(const char *largest_batch)
{
    check_access("old", 1, 2);
    assert_true(m.end == END && m.position == POSITION && m.is.replicas == 3);
    assert_true(m.has_schemas && m.has_rules && m.owns_objects == m.args.takes_over);
    assert_true(has("rollway.mask.fields", "old") && has("retention.ms", "100") &&
                has("retention.bytes", "-1"));
    assert_true(has(RW_CLOSING_KEY, largest_batch) && has(RW_RESTORE_PENDING_KEY, NULL));
    assert_int_equal(m.is.settings.n, 5 + has(RW_RESTORE_TIME_KEY, "now"));
}

/* ---- the tests ---- */

static void what_is_absent_is_added_and_then_kept(void **state)
{
    (void)state;
    for (size_t i = 0; i < RW_COUNT(sources); i++) {
        begin(sources[i]);
        assert_int_equal(restore(ALL), RW_TOPIC_CREATED);
        check_whole("500");
        assert_int_equal(restore(ALL), RW_TOPIC_KEPT);
        check_whole("500");
        assert_int_equal(m.plan.n_for_access + m.plan.warnings.n, 0);
    }
}

static void what_the_cluster_has_otherwise_stays(void **state)
{
    (void)state;
    for (size_t i = 0; i < RW_COUNT(sources); i++) {
        begin(sources[i]);
        add_access(&m.present.access, "new");
        restore(ALL);
        check_access("new", 2, 1);
        assert_true(warns("keeps its password") && warns("1 quotas"));
        set(&m.is.settings, "retention.ms", "5", OWN);
        m.position = 2;
        restore(ALL);
        assert_true(has("retention.ms", "5") && m.position == 2);

        begin(sources[i]);
        make_topic(3);
        m.end = 1;
        m.is.match = RW_MATCH_OTHER;
        assert_int_equal(restore(ALL), RW_TOPIC_REFUSED);
        assert_true(m.end == 1 && m.position == -1 && m.is.settings.n == 0);
    }
}

static void stop_twice(enum rw_saved_records records, bool exists, size_t first, size_t second)
{
    begin(records);
    if (exists) {
        make_topic(3);
        set(&m.is.settings, RW_CLOSING_KEY, "900", OWN);
        m.position = 0;
    }
    restore(first);
    assert_true(m.plan.n_actions < ROOM);
    restore(second);
    restore(ALL);
    check_whole(exists ? "900" : "500");
}

static void a_restore_that_is_stopped_anywhere_and_repeated_gives_the_same(void **state)
{
    (void)state;
    for (size_t first = 0; first < ROOM; first++)
        for (size_t second = 0; second < ROOM; second++) {
            stop_twice(RW_RECORDS_ARE_TAKEN_UP, false, first, second);
            stop_twice(RW_RECORDS_ARE_COPIED, false, first, second);
            stop_twice(RW_RECORDS_ARE_COPIED, true, first, second);
        }
}

static void an_empty_topic_keeps_its_settings_and_is_told_of_its_replicas(void **state)
{
    (void)state;
    begin(RW_RECORDS_ARE_COPIED);
    make_topic(1);
    set(&m.is.settings, "rollway.mask.fields", "new", OWN);
    set(&m.is.settings, "retention.ms", "5", OWN);
    set(&m.is.settings, "cleanup.policy", "compact", OWN);
    set(&m.saved.defaults, "cleanup.policy", "delete", BUILT_IN);
    m.position = END - 1;
    assert_int_equal(restore(ALL), RW_TOPIC_CONTINUED);
    assert_true(has("rollway.mask.fields", "new") && has("retention.ms", "5"));
    assert_true(warns("=compact, which may delete") && warns("fields=new; it had old"));
    assert_true(warns("1 of its 3 replicas") && m.position == END - 1);
    for (size_t i = 0; i < RW_COUNT(sources); i++) {
        begin(sources[i]);
        m.present.n_brokers = 1;
        assert_int_equal(restore(ALL), i ? RW_TOPIC_CREATED : RW_TOPIC_REFUSED);
        assert_int_equal(warns("had 3 replicas, and gets 1; to add them"), i);
    }
}

static void records_that_cannot_be_compared_need_the_recorded_origin(void **state)
{
    (void)state;
    begin(RW_RECORDS_ARE_COPIED);
    restore(0);
    restore(m.plan.n_actions - 2);
    assert_true(is_being_restored() && !rw_restore_compares_all(&m.saved, &m.was, &m.is));
    m.saved.moment = "second";
    assert_true(rw_restore_compares_all(&m.saved, &m.was, &m.is));
    for (m.is.match = RW_MATCH_OTHER; m.is.match > RW_MATCH_UNKNOWN; m.is.match--)
        assert_int_equal(restore(0), RW_TOPIC_REFUSED);
    assert_int_equal(restore(0), RW_TOPIC_CONTINUED);
    m.was.id.b[0] = 9;
    assert_int_equal(restore(0), RW_TOPIC_REFUSED);

    /* This is how 0.4.0 leaves it. */
    set(&m.is.settings, RW_RESTORE_ORIGIN_KEY, NULL, OWN);
    set(&m.is.settings, RW_RESTORE_PENDING_KEY, NULL, OWN);
    assert_int_equal(restore(ALL), RW_TOPIC_CONTINUED);
    check_whole("500");
    assert_int_equal(restore(0), RW_TOPIC_KEPT);
    m.saved.moment = "third";
    assert_int_equal(restore(0), RW_TOPIC_REFUSED);
}

static void an_inherited_value_yields_unless_that_costs_records(void **state)
{
    static const struct {
        const char *key, *here;
        enum rw_setting_origin origin;
        bool yields;
    } rows[] = {{"retention.ms", "-1", TOLD, true},       {"retention.ms", "200", TOLD, true},
                {"retention.ms", "50", TOLD, false},      {"retention.ms", "200", BUILT_IN, false},
                {"segment.ms", "50", TOLD, true},         {"segment.ms", "100", BUILT_IN, true},
                {"cleanup.policy", "delete", TOLD, false}};
    (void)state;
    for (size_t i = 0; i < RW_COUNT(sources); i++)
        for (size_t k = 0; k < RW_COUNT(rows); k++) {
            begin(sources[i]);
            set(&m.saved.defaults, rows[k].key, "100", TOLD);
            set(&m.present.defaults, rows[k].key, rows[k].here, rows[k].origin);
            restore(ALL);
            assert_true(has(rows[k].key, rows[k].yields ? NULL : "100"));
        }
}

static void a_minimum_isr_of_fewer_replicas_is_not_carried_over(void **state)
{
    (void)state;
    static const char key[] = "min.insync.replicas";
    static const struct {
        int32_t had_replicas;
        enum rw_setting_origin origin;
        const char *had, *gets;
    } cases[] = {{1, OWN, "1", NULL},      {3, OWN, "1", "1"},  {1, TOLD, "1", NULL},
                 {1, BUILT_IN, "1", NULL}, {3, TOLD, "3", "3"}, {2, OWN, "2", "2"}};
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        begin(RW_RECORDS_ARE_COPIED);
        m.was.replicas = cases[i].had_replicas;
        m.args.replicas = 3;
        set(cases[i].origin == OWN ? &m.was.settings : &m.saved.defaults, key, cases[i].had,
            cases[i].origin);
        set(&m.present.defaults, key, "2", BUILT_IN);
        assert_true(restore(ALL) == RW_TOPIC_CREATED && has(key, cases[i].gets));
    }
    begin(RW_RECORDS_ARE_COPIED);
    m.was.replicas = 1;
    m.args.replicas = 3;
    set(&m.saved.access.resources->settings, key, "1", OWN);
    set(&m.present.defaults, key, "1", TOLD);
    assert_true(restore(ALL) == RW_TOPIC_CREATED && has(key, "2"));
}

static void retention_counts_from_the_restore(void **state)
{
    (void)state;
    for (size_t i = 0; i < RW_COUNT(sources); i++)
        for (int64_t age_ms = 50; age_ms <= 51; age_ms++) {
            begin(sources[i]);
            set(&m.saved.defaults, "cleanup.policy", "delete", BUILT_IN);
            m.present.now_ms = age_ms;
            assert_true(restore(ALL) == RW_TOPIC_CREATED && has(RW_RESTORE_TIME_KEY, "now"));
            assert_int_equal(m.plan.topics->is_expiring, age_ms > 50);
        }
}

static void a_copy_gets_the_acls_of_its_original_and_no_positions(void **state)
{
    (void)state;
    begin(RW_RECORDS_ARE_COPIED);
    add_access(&m.present.access, "old");
    m.args.suffix = ".old";
    m.is.name = "t.old";
    m.present.hides_acls = true;
    assert_int_equal(restore(0), RW_TOPIC_CREATED);
    assert_true(warns("may be open to more users"));
    m.present.hides_acls = false;
    restore(ALL);
    const struct rw_acl *added = &m.present.access.acls[1];
    assert_true(rw_str_is(added->name, "t.old") && added->permission == RW_ACL_DENY);
    assert_int_equal(m.position, -1);
}

static void positions_go_back_where_a_topic_is_only_in_the_earlier_source(void **state)
{
    (void)state;
    begin(RW_RECORDS_ARE_COPIED);
    struct rw_saved_topic topics[] = {m.was, {.name = "written"}};
    struct rw_saved_position newer[] = {{"g", .offset = 20}, {"young", .offset = 30}};
    struct rw_saved_cluster later = {
        .topics = topics, .n_topics = 1, .positions = newer, .n_positions = 2};
    m.saved.topics = topics;
    rw_restore_join(&m.saved, &later, &m.arena, &m.plan.warnings);
    assert_true(newer[0].offset == 20 && m.plan.warnings.n == 0);
    m.saved.n_topics = 2;
    rw_restore_join(&m.saved, &later, &m.arena, &m.plan.warnings);
    assert_true(newer[0].offset == POSITION && newer[1].offset == 30);
    assert_true(warns("group g ") && warns("group young ") && !warns("duplicate its output"));
    m.saved_position = (struct rw_saved_position){"job", .topic = 1};
    rw_restore_join(&m.saved, &later, &m.arena, &m.plan.warnings);
    assert_true(warns("group job ") && warns("duplicate its output"));

    begin(RW_RECORDS_ARE_TAKEN_UP);
    m.saved_position.offset = END + 1;
    restore(ALL);
    assert_int_equal(m.position, END);
}

static void only_a_later_topic_of_the_bucket_replaces_the_saved_one(void **state)
{
    (void)state;
    begin(RW_RECORDS_ARE_COPIED);
    make_topic(3);
    m.is.match = RW_MATCH_OTHER;
    struct rw_saved_topic namesake = {"t", .id = m.is.id};
    struct rw_saved_cluster later = {.topics = &namesake, .n_topics = 1};
    for (; later.time_ms < 2; later.time_ms++) {
        rw_restore_join(&m.saved, &later, &m.arena, &m.plan.warnings);
        assert_int_equal(restore(ALL), later.time_ms ? RW_TOPIC_REPLACED : RW_TOPIC_REFUSED);
    }
    assert_int_equal(m.position, -1);
    m.is.id.b[0]++;
    assert_int_equal(restore(0), RW_TOPIC_REFUSED);
}

/* ---- a mirror ---- */

static void begin_mirror(void)
{
    begin(RW_RECORDS_ARE_MIRRORED);
    m.saved.brokers = "old:9092";
    m.end = END;
    assert_int_equal(restore(ALL), RW_TOPIC_CREATED);
    assert_true(rw_known_are_mirroring(m.is.settings) && has(RW_RESTORE_PENDING_KEY, "500"));
}

static void a_mirror_follows_settings_but_not_the_closing_of_its_source(void **state)
{
    (void)state;
    begin_mirror();
    assert_true(restore(ALL) == RW_TOPIC_CONTINUED && m.plan.topics->gets.n == 0);
    set(&m.was.settings, "retention.ms", "7", OWN);
    set(&m.was.settings, RW_CLOSING_KEY, "600", OWN);
    set(&m.was.settings, "min.insync.replicas", "1", OWN);
    set(&m.is.settings, "min.insync.replicas", "2", OWN);
    set(&m.was.settings, "rollway.mask.fields", "", OWN);
    restore(ALL);
    assert_true(has("retention.ms", "7") && m.plan.topics->gets.n == 2);
    set(&m.was.settings, "retention.ms", NULL, OWN);
    set(&m.present.defaults, "retention.ms", "100", BUILT_IN);
    set(&m.was.settings, RW_CLOSING_KEY, "0", OWN);
    restore(ALL);
    assert_true(has("retention.ms", NULL) && has(RW_RESTORE_PENDING_KEY, "600"));
}

static void a_mirrored_topic_takes_no_other_source(void **state)
{
    (void)state;
    for (int other = 0; other < 3; other++) {
        begin_mirror();
        m.was.id.b[1] = other == 0;
        m.saved.moment = other == 1 ? "second" : m.saved.moment;
        m.saved.records = other == 2 ? RW_RECORDS_ARE_COPIED : m.saved.records;
        m.saved_position.offset++;
        assert_true(restore(ALL) == RW_TOPIC_REFUSED && m.position == POSITION);
    }
}

static void a_promoted_topic_is_left_alone_until_it_has_gone_back(void **state)
{
    char id[RW_UUID_TEXT_SIZE];
    (void)state;
    begin_mirror();
    set(&m.is.settings, RW_CLOSING_KEY, "500", OWN);
    rw_uuid_format(m.is.id, id);
    set(&m.was.settings, RW_RESTORE_ORIGIN_KEY, id, OWN);
    m.position = -1;
    assert_true(restore(ALL) == RW_TOPIC_KEPT && m.position == -1 && !is_being_restored());
    set(&m.was.settings, RW_MIRROR_CURRENT_KEY, "50", OWN);
    assert_true(restore(ALL) == RW_TOPIC_CONTINUED && has(RW_MIRROR_CURRENT_KEY, "51"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_absent_is_added_and_then_kept),
        cmocka_unit_test(what_the_cluster_has_otherwise_stays),
        cmocka_unit_test(a_restore_that_is_stopped_anywhere_and_repeated_gives_the_same),
        cmocka_unit_test(an_empty_topic_keeps_its_settings_and_is_told_of_its_replicas),
        cmocka_unit_test(records_that_cannot_be_compared_need_the_recorded_origin),
        cmocka_unit_test(an_inherited_value_yields_unless_that_costs_records),
        cmocka_unit_test(a_minimum_isr_of_fewer_replicas_is_not_carried_over),
        cmocka_unit_test(retention_counts_from_the_restore),
        cmocka_unit_test(a_copy_gets_the_acls_of_its_original_and_no_positions),
        cmocka_unit_test(positions_go_back_where_a_topic_is_only_in_the_earlier_source),
        cmocka_unit_test(only_a_later_topic_of_the_bucket_replaces_the_saved_one),
        cmocka_unit_test(a_mirror_follows_settings_but_not_the_closing_of_its_source),
        cmocka_unit_test(a_mirrored_topic_takes_no_other_source),
        cmocka_unit_test(a_promoted_topic_is_left_alone_until_it_has_gone_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
