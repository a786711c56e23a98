#include "toml_shim.h"

#include <jansson.h>
#include <toml++/toml.h>

#include <algorithm>
#include <cerrno>
#include <cfloat>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <limits>
#include <map>
#include <memory>
#include <string>

namespace
{

using json_ptr = std::unique_ptr<json_t, void (*)(json_t *)>;

// For each line with a string: the column of its last closing quote.
using string_ends = std::map<unsigned, size_t>;

void require_memory(bool allocated)
{
    if (!allocated) {
        throw std::bad_alloc();
    }
}

json_ptr own(json_t *value)
{
    require_memory(value != nullptr);
    return {value, json_decref};
}

json_ptr scalar_to_json(const toml::node &node)
{
    if (const auto text = node.value_exact<std::string_view>()) {
        return own(json_stringn(text->data(), text->size()));
    }
    if (const auto integer = node.value_exact<int64_t>()) {
        return own(json_integer(*integer));
    }
    if (const auto flag = node.value_exact<bool>()) {
        return own(json_boolean(*flag));
    }
    if (const auto real = node.value_exact<double>();
        real && std::isfinite(*real)) {
        return own(json_real(*real));
    }
    throw toml::parse_error("no key here takes a date, a time, inf or nan",
                            node.source());
}

// A key as a part of a path. Quotes tell ["a.b"] from [a.b].
std::string path_part(const toml::key &key)
{
    const std::string name = key.data();

    return name.find('.') == std::string::npos ? name : '"' + name + '"';
}

// Converts a value, and reports its line and those of its parts.
json_ptr to_json(const toml::node &node, const std::string &path,
                 const toml_callbacks &callbacks)
{
    constexpr size_t max_path_bytes = 1024; // bounds the recursion

    if (path.size() > max_path_bytes) {
        throw toml::parse_error("key is too long or nested too deeply",
                                node.source());
    }
    callbacks.place(callbacks.data, node.source().begin.line, path.c_str());
    if (const toml::table *table = node.as_table()) {
        json_ptr object = own(json_object());

        for (auto &&[key, value] : *table) {
            // the library finds the line of a key of an entry by its bare name
            const std::string part =
                path == "rabbitmq" ? path_part(key) : key.data();
            json_ptr member = to_json(value, path + "." + part, callbacks);

            require_memory(
                json_object_set(object.get(), key.data(), member.get()) == 0);
        }
        return object;
    }
    if (const toml::array *items = node.as_array()) {
        json_ptr array = own(json_array());

        for (size_t i = 0; i < items->size(); ++i) {
            json_ptr item = to_json(
                (*items)[i], path + "[" + std::to_string(i) + "]", callbacks);

            require_memory(json_array_append(array.get(), item.get()) == 0);
        }
        return array;
    }
    return scalar_to_json(node);
}

// The digits that keep every real exact. With 17, messages would quote 0.6 as
// 0.59999999999999998.
size_t digits_for(json_t *value)
{
    const double real = json_real_value(value);
    char text[32];
    size_t digits = DBL_DIG;

    std::snprintf(text, sizeof(text), "%.*g", DBL_DIG, real);
    if (std::strtod(text, nullptr) != real) {
        return std::numeric_limits<double>::max_digits10;
    }
    for (size_t i = 0; i < json_array_size(value); ++i) {
        digits = std::max(digits, digits_for(json_array_get(value, i)));
    }
    for (void *at = json_object_iter(value); at;
         at = json_object_iter_next(value, at)) {
        digits = std::max(digits, digits_for(json_object_iter_value(at)));
    }
    return digits;
}

// Reports only the lines of a value and of its parts, so that the library can
// find what stands in a wrong table.
void report_places(const toml::node &node, const std::string &path,
                   const toml_callbacks &callbacks)
{
    constexpr size_t max_path_bytes = 128; // bounds the recursion

    if (path.size() > max_path_bytes) {
        return;
    }
    callbacks.place(callbacks.data, node.source().begin.line, path.c_str());
    if (const toml::table *table = node.as_table()) {
        for (auto &&[key, value] : *table) {
            report_places(value, path + "." + key.data(), callbacks);
        }
    } else if (node.is_array_of_tables()) {
        const toml::array &items = *node.as_array();

        for (size_t i = 0; i < items.size(); ++i) {
            report_places(items[i], path + "[" + std::to_string(i) + "]",
                          callbacks);
        }
    }
}

// The other tables are the application's, and may have what JSON cannot hold.
void report_values(const toml::table &root, const toml_callbacks &callbacks)
{
    const json_ptr document = own(json_object());
    const auto write = [](const char *bytes, size_t length, void *data) {
        const auto *target = static_cast<const toml_callbacks *>(data);

        return target->json(target->data, bytes, length);
    };
    toml_callbacks target = callbacks;

    for (const char *key : {"queues", "rabbitmq", "queue_client"}) {
        if (const toml::node *node = root.get(key)) {
            const json_ptr member = to_json(*node, key, callbacks);

            require_memory(json_object_set(document.get(), key, member.get()) ==
                           0);
        }
    }
    for (auto &&[key, value] : root) {
        if (json_object_get(document.get(), key.data()) == nullptr) {
            report_places(value, path_part(key), callbacks);
        }
    }
    require_memory(json_dump_callback(
                       document.get(), write, &target,
                       JSON_REAL_PRECISION(digits_for(document.get()))) == 0);
}

void find_strings(const toml::node &node, string_ends &ends)
{
    if (const toml::table *table = node.as_table()) {
        for (auto &&member : *table) {
            find_strings(member.second, ends);
        }
    } else if (const toml::array *items = node.as_array()) {
        for (const toml::node &item : *items) {
            find_strings(item, ends);
        }
    } else if (node.is_string()) {
        const toml::source_region &source = node.source();
        size_t &end = ends[source.end.line];

        end = std::max<size_t>(end, source.end.column - 1);
        for (unsigned line = source.begin.line; line < source.end.line;
             ++line) {
            ends[line] = SIZE_MAX;
        }
    }
}

// The offset of a column, which toml++ counts in characters from 1.
size_t offset_of(std::string_view line, size_t column)
{
    size_t offset = 0;

    for (; offset < line.size() && column > 1; ++offset) {
        column -= (line[offset] & 0xc0) != 0x80 ? 1U : 0U;
    }
    return offset;
}

// toml++ drops comments. One begins at a '#' after the last string of a line.
void report_comments(const toml::table &root, std::string_view text,
                     const toml_callbacks &callbacks)
{
    string_ends ends;

    find_strings(root, ends);
    for (unsigned number = 1; !text.empty(); ++number) {
        const std::string_view line = text.substr(0, text.find('\n'));
        const auto end = ends.find(number);
        const size_t mark = line.find(
            '#', end == ends.end() ? 0 : offset_of(line, end->second));

        if (mark != std::string_view::npos) {
            callbacks.comment(callbacks.data, number,
                              std::string(line.substr(mark)).c_str());
        }
        text.remove_prefix(std::min(line.size() + 1, text.size()));
    }
}

} // namespace

bool toml_shim_parse(const char *text, size_t length,
                     const toml_callbacks *callbacks)
{
    errno = 0;
    try {
        const std::string_view source(text, length);
        const toml::table root = toml::parse(source);

        report_values(root, *callbacks);
        report_comments(root, source, *callbacks);
    } catch (const toml::parse_error &error) {
        if (errno == ENOMEM) {
            return false; // a stream took std::bad_alloc for a bad number
        }
        callbacks->error(callbacks->data, error.source().begin.line,
                         error.what());
    } catch (const std::exception &) {
        return false;
    }
    return true;
}
