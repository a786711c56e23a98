/* Records of files: what is refused, what differs, and what is shown. */
#include "compare/records/kind.h"

#include "../v2/fixture.h"
#include "compare/records/listed.h"
#include "core/json/dump.h"

/* Texts here have ' for ". The hashes are of "hunter2" unless they say else. */
#define SHA256                                                                 \
    "'password_hash':'c2FsdG77MIjIiqb/TskYgL0aSVP7BxPbwCKZYP3jqPBTt2hD'"
#define RESALTED                                                               \
    "'password_hash':'U0FMVHJtLvEZt2uHdug/GTMnPujkArYmMuIUVyWhpG4CG9Br'"
#define GUEST                                                                  \
    "'password_hash':'c2FsdDRwMuw4kgNZhm0cEYx1m4NAR6BCdplxDdFbnDjbRIKq'"
#define GUEST_RESALTED                                                         \
    "'password_hash':'U0FMVN0QkqWAzNLZBNT/oE9GCNzs7JWTnsQ7s0ChtzPdia5p'"
#define MD5 "'password_hash':'c2FsdElNSHARCo75NnQiGBYAeyE='"
#define SHA512                                                                 \
    "'password_hash':'c2FsdOx5yEaGdzidh9AJsbRTkziWKhrZwCm6JR7gW4MGa05/"        \
    "NOtMWWZwfbZdCS1w7tNuwCxCc6kaj0Mdd5IkAESAxQs='"
#define PBKDF2                                                                 \
    "'password_hash':'c2l4dGVlbi1ieXRlLXNsdKVeMccX3hLzQtV9ppWA"                \
    "ovqP5k4n/nyTCOOmoYpl/1xR'"
#define BY(name) ",'hashing_algorithm':'rabbit_password_hashing_" name "'"
#define USER(members) "'users':[{'name':'u','tags':''," members "}]"
#define VHOST(members) "'vhosts':[{'name':'v'," members "}]"
#define PARAMETER(component, value)                                            \
    "'parameters':[{'vhost':'/','component':'" component                       \
    "','name':'p','value':{" value "}}]"
#define UPSTREAM(uri) PARAMETER("federation-upstream", "'uri':" uri)
#define OPERATOR(keys)                                                         \
    PARAMETER("operator_policy", "'pattern':'','definition':{" keys "}")
#define GRANT(read)                                                            \
    "'permissions':[{'user':'u','vhost':'/"                                    \
    "','configure':'.*','write':'.*','read':'" read "'}]"

static struct lq_records read_as(enum lq_records_source source,
                                 const char *members, struct lq_diags *diags)
{
    const char *const quoted = lq_format(diags->arena, "{%s}", members);
    char *const text = lq_copy(diags->arena, quoted, strlen(quoted));
    const struct lq_json_source file = {"d.json", text, strlen(quoted)};
    const struct lq_records_input input = {&file, 1, source, NULL};
    struct lq_records records;

    for (char *at = text; (at = strchr(at, '\''));) {
        *at = '"';
    }
    assert_int_not_equal(lq_records_read(&input, diags, &records), LQ_NOMEM);
    return records;
}

static void assert_no_secret(const char *text)
{
    if (strstr(text, "hunter") || strstr(text, "c2Fsd") ||
        strstr(text, "U0FM")) {
        fail_msg("a secret is in %s", text);
    }
}

static const char *errors_of(const char *members, struct lq_arena *arena)
{
    struct lq_diags diags;
    const char *text = "";

    lq_diags_init(&diags, arena);
    (void)read_as(LQ_RECORDS_WANTED, members, &diags);
    for (size_t i = 0; i < diags.items.count; ++i) {
        if (lq_diags_at(&diags, i)->severity == LQ_ERROR) {
            text = lq_format(arena, "%s%s\n", text,
                             lq_diag_line(arena, lq_diags_at(&diags, i)));
        }
    }
    assert_no_secret(text);
    return text;
}

static void refuses_what_a_broker_would(void **state)
{
    static const char *const cases[][2] = {
        {"'users':[{'name':'u'}]", "must have 'tags'"},
        {"'users':[{'tags':[]}]", "must have 'name'"},
        {"'users':['hunter2']", "must be an object"},
        {"\n'users':{}", "d.json:2: 'users' must be an array"},
        {USER("'password':'hunter2'," SHA256), "must not have both"},
        {USER("'password':['hunter2']"), "'password' must be a string"},
        {USER("'password':'hunter${env:A}'"), "as a whole"},
        {USER("'password_hash':'hunter2'"), "must be base64"},
        {USER("'limits':{'max-queues':1}"), "max-connections, max-channels"},
        {USER("'limits':{'max-channels':'1'}"), "must be an integer"},
        {VHOST("'metadata':{'default_queue_type':'lazy'}"), "classic, quorum"},
        {GRANT("*"), "'read' must be a regular expression"},
        {OPERATOR("'dead-letter-exchange':'x'"), "cannot have 'dead-letter"},
        {OPERATOR("'max-length':-1"), "at least 0"},
        {OPERATOR(""), "must have a key"},
        {UPSTREAM("'amqp://u:1#hunter@h'"), "percent-encoded"},
        {UPSTREAM("'amqp://u:9%hunter@h'"), "percent-encoded"},
        {UPSTREAM("'amqp://u:hunter/2@h'"), "percent-encoded"},
        {UPSTREAM("['amqp://h','u:hunter2@h']"), "amqp://"},
        {"'parameters':[{'component':'federation-upstream','name':'p','value':["
         "{'uri':'amqp://'}]}]",
         "must have 'uri'"},
        {PARAMETER("shovel", "'src-uri':'amqp://'"),
         "must have 'dest-uri'; must have one of 'src-queue'"},
        {"'vhosts':[{'name':'v'},\n{'name':'v','tags':'a'},\n{}]",
         "d.json:2: vhost 'v': differs from the one at d.json:1\nd.json:3: "}};
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        const char *const errors = errors_of(cases[i][0], &fixture->arena);

        if (!strstr(errors, cases[i][1])) {
            fail_msg("%s gives %s", cases[i][0], errors);
        }
    }
}

static struct lq_records_job job_of(const char *wanted, const char *live,
                                    struct lq_diags *diags)
{
    static char password[] = "PW=hunter2";
    static char odd[] = "ODD=hunter/2!";
    static char uri[] = "URI=amqp://a:hunter2@h";
    static char like[] = "LIKE=${PW}";
    static char *const variables[] = {password, odd, uri, like, NULL};
    struct lq_records *const sides =
        lq_alloc_array(diags->arena, 2, sizeof(*sides));

    sides[0] = read_as(LQ_RECORDS_WANTED, wanted, diags);
    sides[1] = read_as(LQ_RECORDS_EXPORT, live, diags);
    assert_int_equal(diags->error_count, 0);
    return (struct lq_records_job){.wanted = sides,
                                   .live = sides + 1,
                                   .diags = diags,
                                   .variables = variables};
}

/* Each case is what is wanted, what is live, and the codes of the findings. */
static void check_findings(void **state, const char *const (*cases)[3],
                           size_t count)
{
    struct fixture *const fixture = *state;
    struct lq_arena *const arena = &fixture->arena;

    for (size_t i = 0; i < count; ++i) {
        struct lq_records_job job =
            job_of(cases[i][0], cases[i][1], &fixture->diags);
        const char *codes = "";

        assert_int_equal(lq_records_compare(&job), LQ_OK);
        for (size_t j = 0; j < job.findings.count; ++j) {
            const struct lq_record_finding *const finding =
                (const struct lq_record_finding *)job.findings.items + j;

            codes =
                lq_format(arena, "%s%s%s", codes, j ? " " : "", finding->code);
            assert_no_secret(lq_json_canonical(
                lq_record_finding_json(finding, arena), arena));
        }
        assert_no_secret(
            lq_json_canonical(lq_records_document(job.wanted, arena), arena));
        assert_no_secret(
            lq_json_canonical(lq_records_document(job.live, arena), arena));
        if (strcmp(codes, cases[i][2]) != 0) {
            fail_msg("%s against %s gives '%s'", cases[i][0], cases[i][1],
                     codes);
        }
    }
}

static void compares_meanings_and_not_spellings(void **state)
{
    static const char *const cases[][3] = {
        {VHOST("'tags':'a, b'"), VHOST("'metadata':{'tags':['b','a']}"), ""},
        {VHOST("'tags':'a'"), VHOST("'tags':['a','b']"), "vhost-different"},
        {VHOST("'limits':[]"), VHOST("'description':'d'"), ""},
        {VHOST("'default_queue_type':'classic'"), VHOST("'metadata':{}"), ""},
        {VHOST("'default_queue_type':'quorum'"), VHOST("'metadata':{}"),
         "vhost-different"},
        {VHOST("'description':'d'"), "'vhosts':[{'name':'v'}]",
         "vhost-not-seen"},
        {GRANT("^a"), GRANT(".*"), "permission-different"},
        {GRANT("^a"), "'permissions':[]", "permission-missing"},
        {GRANT("^a"), "", "permission-not-seen"},
        {USER("'limits':{}"), USER("'limits':{'max-channels':1}") "," GRANT(""),
         "permission-undefined user-limit-undefined"},
        {"", USER("'limits':[]"), "user-undefined"},
        {OPERATOR("'expires':1"),
         PARAMETER("operator_policy", "'pattern':'','priority':0,'apply-to':'"
                                      "all','definition':{'expires':1}"),
         ""},
        {OPERATOR("'expires':1"), OPERATOR("'max-length':1"),
         "operator-policy-different operator-policy-different"},
        {"'global_parameters':[{'name':'cluster_name','value':'a'},{'name':'g',"
         "'value':{}}]",
         "'global_parameters':[{'name':'internal_cluster_id','value':'b'},{'"
         "name':'g','value':[]}]",
         ""}};

    check_findings(state, cases, COUNT(cases));
}

/* How a run relates to a record that its files lack. */
enum evidence { NO_OWNER, UNLISTED, LISTED, OWNS_VHOST, EARLIER, EVIDENCES };

/* Whether a run whose files have vhost 'v' and user 'u' deletes the record. */
static bool is_deleted(const char *live, enum lq_record_kind kind,
                       enum evidence evidence, struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    struct lq_records_job job =
        job_of(VHOST("'limits':[]") "," USER("'limits':{}"), live, diags);
    const struct lq_records earlier = read_as(LQ_RECORDS_EARLIER, live, diags);
    struct lq_broker_lists lists = {.owner = "shop",
                                    .by_vhost.arena = arena,
                                    .in_scope.arena = arena,
                                    .records = lq_line_set_new(arena)};

    lq_map_keep(&lists.in_scope, "v", &lists);
    if (evidence == LISTED) {
        lq_records_lines(job.live, &lists.records);
    }
    job.lists = evidence == LISTED || evidence == UNLISTED ? &lists : NULL;
    job.owns_vhosts = evidence == OWNS_VHOST;
    job.live = evidence == EARLIER ? &earlier : job.live;
    assert_int_equal(lq_records_compare(&job), LQ_OK);
    for (size_t i = 0; i < job.findings.count; ++i) {
        const struct lq_record_finding *const at =
            lq_array_at(&job.findings, i);

        if (at->record->kind == kind && at->kind == LILYQ_UNEXPECTED) {
            return true;
        }
    }
    return false;
}

#define ACCESS(list, vhost, user)                                              \
    "'" list "':[{'vhost':'" vhost "','user':'" user                           \
    "','exchange':'x','configure':'','write':'','read':''}]"
#define IN_VHOST(component, value)                                             \
    "'parameters':[{'vhost':'v','component':'" component                       \
    "','name':'p','value':{" value "}}]"

static void leaves_what_others_have_set(void **state)
{
    static const struct {
        const char *live;
        enum lq_record_kind kind;
        const char *deleted; /* 'x' or '-' for each enum evidence */
    } cases[] = {
        {IN_VHOST("vhost-limits", "'max-queues':5"), LQ_RECORD_VHOST_LIMIT,
         "--xxx"},
        {PARAMETER("vhost-limits", "'max-queues':5"), LQ_RECORD_VHOST_LIMIT,
         "--x-x"},
        {USER("'limits':{'max-channels':1}"), LQ_RECORD_USER_LIMIT, "--xxx"},
        {ACCESS("topic_permissions", "v", "u"), LQ_RECORD_TOPIC_PERMISSION,
         "--xxx"},
        {ACCESS("permissions", "v", "u"), LQ_RECORD_PERMISSION, "xxxxx"},
        {ACCESS("permissions", "w", "u"), LQ_RECORD_PERMISSION, "--xxx"},
        {ACCESS("permissions", "v", "other"), LQ_RECORD_PERMISSION, "--xxx"},
        {IN_VHOST("operator_policy", "'pattern':'','definition':{'expires':1}"),
         LQ_RECORD_OPERATOR_POLICY, "--xxx"},
        {IN_VHOST("shovel", "'a':1"), LQ_RECORD_PARAMETER, "--xxx"},
        {"'global_parameters':[{'name':'g','value':1}]",
         LQ_RECORD_GLOBAL_PARAMETER, "--x-x"},
        {"'users':[{'name':'other','tags':''}]", LQ_RECORD_USER, "--x-x"},
        {ACCESS("permissions", "lilyq-rehearse-1f-2", "u"),
         LQ_RECORD_PERMISSION, "-----"}};
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        for (enum evidence at = NO_OWNER; at < EVIDENCES; ++at) {
            if (is_deleted(cases[i].live, cases[i].kind, at, &fixture->diags) !=
                (cases[i].deleted[at] == 'x')) {
                fail_msg("%s with evidence %d", cases[i].live, (int)at);
            }
        }
    }
}

static void verifies_passwords(void **state)
{
    static const char other[] = "user-password-different";
    static const char unknown[] = "user-password-not-seen";
    static const char *const cases[][3] = {
        {USER("'password':'hunter2'"), USER(SHA256 BY("sha256")), ""},
        {USER("'password':'hunter2'"), USER(SHA512 BY("sha512")), ""},
        {USER("'password':'${env:PW}'"), USER(MD5 BY("md5")), ""},
        {USER("'password':'hunter3'"), USER(SHA256), other},
        {USER("'password':'hunter2'"), USER("'password_hash':''"), other},
        {USER("'password':'hunter2'"), USER(SHA256 BY("bcrypt")), unknown},
        {USER("'password':'${env:NONE}'"), USER(SHA256), unknown},
        {USER("'password':'hunter2'"), USER("'limits':{}"), unknown},
        {USER("'password':'hunter2'"), USER(PBKDF2 BY("pbkdf2_sha256")), ""},
        {USER("'password':'hunter3'"), USER(PBKDF2 BY("pbkdf2_sha256")), other},
        {USER("'password':'hunter2'"), USER(SHA256 BY("own_sha256")), unknown},
        {USER("'password':'hunter2'"), USER("'has_password':true"), unknown},
        {USER("'password_hash':''"), USER("'has_password':true"), unknown},
        {USER("'password':'hunter2'"), USER("'has_password':false"), other},
        {USER("'password_hash':''"), USER("'has_password':false"), ""},
        {USER("'limits':{}"), USER(SHA256), ""},
        {USER(SHA256), USER(SHA256 BY("sha256")), ""},
        {USER(SHA256), USER(RESALTED), other},
        {USER(GUEST), USER(GUEST_RESALTED), ""},
        {"'rabbit_version':'3.4.1'," USER(MD5), USER(MD5 BY("sha256")), other}};

    check_findings(state, cases, COUNT(cases));
}

static void compares_credentials_apart_from_uris(void **state)
{
    static const char live[] = UPSTREAM("'amqp://a:hunter2@h'");
    static const char *const cases[][3] = {
        {UPSTREAM("'amqp://h'"), live, ""},
        {UPSTREAM("'amqps://h:1?certfile=a@b'"),
         UPSTREAM("'amqps://a:hunter2@h:1?certfile=c@b'"),
         "parameter-different"},
        {UPSTREAM("'amqp://h'"), UPSTREAM("'amqp://a:1?hunter@h'"), ""},
        {UPSTREAM("'${env:URI}'"), live, ""},
        {UPSTREAM("'amqp://a:${env:PW}@h'"), live, ""},
        {UPSTREAM("'amqp://a:${env:ODD}@h'"),
         UPSTREAM("'amqp://a:hunter%2F2!@h'"), ""},
        {UPSTREAM("'amqp://a:hunter3@h'"), live,
         "parameter-password-different"},
        {UPSTREAM("'amqp://a:${env:NONE}@h'"), live,
         "parameter-password-not-seen"},
        {UPSTREAM("'${env:NONE}'"), live,
         "parameter-not-seen parameter-password-not-seen"},
        {UPSTREAM("'${env:PW}'"), live, "parameter-different"},
        {UPSTREAM("'amqp://a:hunter2@i'"), live, "parameter-different"},
        {UPSTREAM("'amqps://h?a=1'"),
         UPSTREAM("'amqps://a:b@h?password=hunter2&a=1'"), ""},
        {UPSTREAM("'amqp://h/v'"), UPSTREAM("'amqp://h/v'"),
         "parameter-password-not-seen"},
        {UPSTREAM("'amqp://a@h'"), UPSTREAM("'amqp://a@h'"),
         "parameter-password-not-seen"},
        {UPSTREAM("'amqp:///v'"), UPSTREAM("'amqp:///v'"), ""},
        {UPSTREAM("'amqps://h?auth_mechanism=external'"),
         UPSTREAM("'amqps://h?auth_mechanism=external'"), ""},
        {UPSTREAM("'amqp://a:b@i'"), UPSTREAM("'amqp://a:hunter?y=hunter@h'"),
         "parameter-different"},
        {UPSTREAM("'amqp://a:b@i'"),
         UPSTREAM("'amqp://a:1@2?pw=hunter@h?heartbeat=1'"),
         "parameter-different"},
        {PARAMETER("x", "'CN=secretariat':'a'"),
         PARAMETER("x", "'CN=secretariat':'b'"), "parameter-different"},
        {UPSTREAM("'amqp://h'"), UPSTREAM("'amqp://a:hunter/2@i'"),
         "parameter-different"},
        {PARAMETER("x", "'dbPassword':'hunter2','api_token':'hunter2'"),
         PARAMETER("x", "'SECRET':'hunter2'"), "parameter-password-different"},
        {PARAMETER("x", "'a':1"), PARAMETER("x", "'a':1,'password':'hunter2'"),
         ""}};

    check_findings(state, cases, COUNT(cases));
}

static void needs_no_secret_against_an_earlier_version(void **state)
{
    static const char wanted[] =
        USER("'password':'${env:NONE}'") "," UPSTREAM("'amqp://a:hunter2@h'");
    static const char *const earlier[] = {
        wanted, USER("'limits':{}") "," UPSTREAM("'amqp://h'")};
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(earlier); ++i) {
        const struct lq_records live =
            read_as(LQ_RECORDS_EARLIER, earlier[i], &fixture->diags);
        struct lq_records_job job = job_of(wanted, "", &fixture->diags);

        job.live = &live;
        assert_int_equal(lq_records_compare(&job), LQ_OK);
        assert_int_equal(job.findings.count, 0);
    }
}

/* What would be written for the first record. */
static const char *body_of(const struct lq_records_job *job)
{
    return lq_json_canonical(lq_record_match(job, lq_record_at(job->wanted, 0),
                                             lq_record_at(job->live, 0))
                                 .fields,
                             job->diags->arena);
}

static void keeps_the_secrets_of_the_broker_unless_asked(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_records_job job =
        job_of(USER("'password':'old'"), USER(MD5 BY("md5")), &fixture->diags);

    job.update = true;
    assert_string_equal(
        body_of(&job),
        "{\"hashing_algorithm\":\"rabbit_password_hashing_md5\",\"name\":\"u\","
        "\"password_hash\":\"c2FsdElNSHARCo75NnQiGBYAeyE=\",\"tags\":[]}");
    job.update_passwords = true;
    assert_string_equal(body_of(&job),
                        "{\"name\":\"u\",\"password\":\"old\",\"tags\":[]}");

    job = job_of(UPSTREAM("['amqp://b:old@i','amqp://h','amqp://j']"),
                 UPSTREAM("['amqp://a:1@h','amqp://b:2@i']"), &fixture->diags);
    assert_non_null(strstr(body_of(&job),
                           "[\"amqp://b:2@i\",\"amqp://a:1@h\",\"amqp://j\"]"));
    job.update_passwords = true;
    assert_non_null(strstr(
        body_of(&job), "[\"amqp://b:old@i\",\"amqp://a:1@h\",\"amqp://j\"]"));
}

static void knows_when_a_write_would_erase_a_password(void **state)
{
    static const struct {
        const char *wanted;
        const char *live;
        bool update_passwords;
        bool erased;
    } cases[] = {
        {USER("'password':'a'"), USER("'has_password':true"), false, true},
        {USER("'password':'a'"), USER("'has_password':true"), true, false},
        {USER("'limits':{}"), USER("'has_password':true"), true, true},
        {USER("'limits':{}"), USER("'password_hash':null"), false, true},
        {USER("'limits':{}"), USER("'has_password':false"), false, false},
        {USER("'limits':{}"), USER(SHA256), false, false}};
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        struct lq_records_job job =
            job_of(cases[i].wanted, cases[i].live, &fixture->diags);

        job.update_passwords = cases[i].update_passwords;
        const struct lq_record_match match = lq_record_match(
            &job, lq_record_at(job.wanted, 0), lq_record_at(job.live, 0));
        assert_int_equal(match.erased != NULL, cases[i].erased);
        assert_false(match.secret_differs);
    }
}

static void keeps_the_login_of_a_uri_that_changes(void **state)
{
    static const char *const cases[][2] = {
        {UPSTREAM("'amqp://a:old@h/v?heartbeat=5'"), "//a:new@h/v?heartbeat=5"},
        {UPSTREAM("'amqp://h/w'"), "//a:new@h/w"},
        {UPSTREAM("'amqp://ab:old@h/w'"), "//ab:old@h/w"},
        {UPSTREAM("'amqp://h:1/v'"), "//h:1/v"},
        {UPSTREAM("'amqps://h/v'"), "//h/v"}};
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        const struct lq_records_job job = job_of(
            cases[i][0], UPSTREAM("'amqp://a:new@h/v'"), &fixture->diags);

        assert_non_null(strstr(body_of(&job), cases[i][1]));
    }
}

static void tells_templates_from_passwords(void **state)
{
    static const char *const templates[] = {"${APP_PASSWORD}",
                                            "pre${pw:-x}",
                                            "$SECRET",
                                            "$password",
                                            "$dbPass",
                                            "$app_key",
                                            "pre$APP_KEY",
                                            "$env:PW",
                                            "$(cat /run/pw)",
                                            "%(pw)s",
                                            "#{Pw}#",
                                            "{% raw %}",
                                            "ENC[AES256_GCM,data:a]",
                                            "op://vault/item/field",
                                            "vault:kv/app#pw",
                                            "${env:A:-b}",
                                            "${ pw }",
                                            "${random.app[0].result}",
                                            "${urlencode(pw)}",
                                            "${secret/app/pw}",
                                            "{{ (pw) }}",
                                            "{{ 'pw' | lookup }}",
                                            "$APP_SECRET",
                                            "$PASSWORD",
                                            "$(pw)",
                                            "{{ .Values.pw }}",
                                            "${{ secrets.PW }}",
                                            "<%= pw %>",
                                            "%SECRET%",
                                            "#{Rabbit.Password}",
                                            "((rabbit/pw))",
                                            "__SECRET__",
                                            "@SECRET@",
                                            "<path:kv/data#pw>",
                                            "amqp://u:${PW}@h",
                                            "amqp://u:$APP_PW@h/v",
                                            "amqp://u:p@${HOST}",
                                            "amqps://h?password=%SECRET%"};
    static const char *const plain[] = {"",
                                        "$uperSecret123",
                                        "$trongPassword1",
                                        "amqp://u:$ecurePass@h",
                                        "${env:PW}",
                                        "amqp://u:${env:PW}@h",
                                        "$ecret",
                                        "Tr0ub$4dor",
                                        "a$B_c",
                                        "^\\$SYS_LOG",
                                        "$3CR3T",
                                        "pa$$_WORD",
                                        "a${b",
                                        "x{{y",
                                        "}}{{",
                                        "a<b>c",
                                        "50%OFF%x",
                                        "amqp://u:%C3%A4%AB%CD@h/%2F",
                                        "amqp://u:a_b@my_host"};
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(templates); ++i) {
        if (!lq_is_template(templates[i], &fixture->arena)) {
            fail_msg("%s passes for a password", templates[i]);
        }
    }
    for (size_t i = 0; i < COUNT(plain); ++i) {
        if (lq_is_template(plain[i], &fixture->arena)) {
            fail_msg("%s passes for a template", plain[i]);
        }
    }
}

static void finds_a_template_only_where_it_would_be_written(void **state)
{
    static const char uri[] = UPSTREAM("'amqp://a:${PW}@h'");
    static const char live[] = UPSTREAM("'amqp://a:hunter2@h'");
    /* wanted, live, and the member without and with update_passwords */
    static const char *const cases[][4] = {
        {USER("'password':'${PW}'"), "", "password", "password"},
        {USER("'password':'${PW}'"), USER(SHA256), NULL, "password"},
        {USER("'password':'${PW}'"), USER("'password':'${PW}'"), NULL, NULL},
        {USER("'password':'${env:LIKE}'"), "", NULL, NULL},
        {uri, "", "uri", "uri"},
        {uri, live, NULL, "uri"},
        {uri, uri, NULL, NULL},
        {UPSTREAM("['amqp://a:hunter2@h/${V}']"), live, "uri", "uri"},
        {PARAMETER("x", "'token':'a${env:PW}'"), PARAMETER("x", "'token':'b'"),
         NULL, "token"},
        {PARAMETER("x", "'greeting':'{{ name }}'"), "", "greeting", "greeting"},
        {PARAMETER("x", "'queues':['${env:PW}']"), "", "queues", "queues"},
        {"'users':[{'name':'$APP_USER','tags':''}]", "", "name", "name"},
        {"'users':[{'name':'u','tags':'a,${TAG}'}]", "", "tags", "tags"},
        {VHOST("'description':'for ${STAGE}'"), "", "description",
         "description"},
        {VHOST("'description':'${A}'"), VHOST("'description':'${A}'"), NULL,
         NULL},
        {GRANT("^${APP}[.]"), "", "read", "read"},
        {GRANT("^({username}|a)$|^b$"), "", NULL, NULL},
        {VHOST("'description':'${A}','literal':true"), "", NULL, NULL},
        {USER("'password':'$SECRET','literal':true"), "", NULL, NULL}};
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < 2 * COUNT(cases); ++i) {
        const char *const *const row = cases[i / 2];
        struct lq_records_job job = job_of(row[0], row[1], &fixture->diags);

        job.update_passwords = i % 2 == 1;
        if (!lq_str_equal_or_null(
                row[2 + i % 2],
                lq_record_match(&job, lq_record_at(job.wanted, 0),
                                *row[1] ? lq_record_at(job.live, 0) : NULL)
                    .templated)) {
            fail_msg("%s against %s, case %zu", row[0], row[1], i);
        }
    }
}

static void notices_a_secret_that_a_uri_would_lose(void **state)
{
    static const char plain[] = UPSTREAM("'amqp://a:b@h/v'");
    static const char keyed[] =
        UPSTREAM("'amqps://a:b@h?keyfile=k&password=c'");
    /* wanted, live, and the member that loses it */
    static const char *const cases[][3] = {
        {UPSTREAM("'amqp://i/v'"), plain, "uri"},
        {UPSTREAM("'amqps://h/v'"), plain, "uri"},
        {UPSTREAM("'amqp://a@h:1/v'"), plain, "uri"},
        {UPSTREAM("['amqp://h/v','amqp://i/v']"), plain, "uri"},
        {UPSTREAM("'amqps://h?keyfile=k&heartbeat=1'"), keyed, "uri"},
        {UPSTREAM("'amqps://h?keyfile=k'"), keyed, NULL},
        {UPSTREAM("'amqps://h?keyfile=l&password=${env:PW}'"), keyed, NULL},
        {UPSTREAM("'amqp://h/w'"), plain, NULL},
        {UPSTREAM("'amqp:///v'"), plain, NULL},
        {UPSTREAM("'amqp://a:${env:PW}@i/v'"), plain, NULL},
        {UPSTREAM("'amqps://i?auth_mechanism=external'"), plain, NULL},
        {UPSTREAM("'amqp://i'"), UPSTREAM("'amqp://h'"), NULL}};
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        const struct lq_records_job job =
            job_of(cases[i][0], cases[i][1], &fixture->diags);

        if (!lq_str_equal_or_null(
                cases[i][2], lq_record_match(&job, lq_record_at(job.wanted, 0),
                                             lq_record_at(job.live, 0))
                                 .erased)) {
            fail_msg("%s against %s", cases[i][0], cases[i][1]);
        }
    }
}

static void knows_the_length_of_a_hash(void **state)
{
    static const struct {
        const char *user;
        bool impossible;
    } cases[] = {{USER(SHA256), false},
                 {USER(SHA512 BY("sha512")), false},
                 {USER(MD5 BY("md5")), false},
                 {USER(MD5 BY("bcrypt")), false},
                 {USER(PBKDF2 BY("pbkdf2_sha256")), false},
                 {USER(SHA256 BY("pbkdf2_sha256")), true},
                 {USER("'password_hash':''"), false},
                 {USER("'password':'hunter22'"), false},
                 {USER("'password_hash':'hunter22'"), true},
                 {USER(SHA512), true},
                 {USER(SHA256 BY("sha512")), true}};
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        const struct lq_records records =
            read_as(LQ_RECORDS_WANTED, cases[i].user, &fixture->diags);

        if (lq_is_impossible_hash(lq_record_at(&records, 0)->fields,
                                  &fixture->arena) != cases[i].impossible) {
            fail_msg("%s", cases[i].user);
        }
    }
}

static void hides_the_value_of_an_unknown_member(void **state)
{
    struct fixture *const fixture = *state;

    assert_string_equal(
        lq_refusal_line(
            "Unrecognised terms [{<<\"pw\">>,\n <<\"hunter2\">>}] in s",
            &fixture->arena),
        "the member 'pw' is unknown");
}

static void sees_a_uri_become_a_variable(void **state)
{
    struct fixture *const fixture = *state;
    const struct lq_records earlier =
        read_as(LQ_RECORDS_EARLIER, UPSTREAM("'amqp://h/v'"), &fixture->diags);
    struct lq_records_job job =
        job_of(UPSTREAM("'amqp://h/${env:NONE}'"), "", &fixture->diags);

    job.live = &earlier;
    assert_int_equal(lq_records_compare(&job), LQ_OK);
    assert_int_equal(job.counts[LILYQ_DIFFERENT], 1);
}

static void prints_lists_that_read_back_the_same(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_arena *const arena = &fixture->arena;
    const struct lq_records records = read_as(
        LQ_RECORDS_WANTED,
        VHOST("'tags':'a','default_queue_type':'quorum'") "," USER(
            "'limits':{'max-channels':2}") "," PARAMETER("vhost-limits",
                                                         "'max-queues':1,'max-"
                                                         "connections':3"),
        &fixture->diags);
    const char *const text =
        lq_json_canonical(lq_records_document(&records, arena), arena);
    const struct lq_records again =
        read_as(LQ_RECORDS_WANTED,
                lq_strndup(arena, text + 1, strlen(text) - 2), &fixture->diags);

    assert_int_equal(records.items.count, 5);
    assert_int_equal(again.items.count, 5);
    for (size_t i = 0; i < records.items.count; ++i) {
        assert_true(json_equal(lq_record_at(&records, i)->fields,
                               lq_record_at(&again, i)->fields));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(refuses_what_a_broker_would),
        TEST(compares_meanings_and_not_spellings),
        TEST(leaves_what_others_have_set),
        TEST(verifies_passwords),
        TEST(compares_credentials_apart_from_uris),
        TEST(needs_no_secret_against_an_earlier_version),
        TEST(keeps_the_secrets_of_the_broker_unless_asked),
        TEST(knows_when_a_write_would_erase_a_password),
        TEST(keeps_the_login_of_a_uri_that_changes),
        TEST(tells_templates_from_passwords),
        TEST(finds_a_template_only_where_it_would_be_written),
        TEST(notices_a_secret_that_a_uri_would_lose),
        TEST(knows_the_length_of_a_hash),
        TEST(hides_the_value_of_an_unknown_member),
        TEST(sees_a_uri_become_a_variable),
        TEST(prints_lists_that_read_back_the_same),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
